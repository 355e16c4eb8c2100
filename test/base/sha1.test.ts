import t from 'tap';
import { sha1 } from '../../src/base/sha1.ts';

t.test('each char is hashed as one byte, as sha1sum does', async (t) => {
  t.equal(sha1(''), 'da39a3ee5e6b4b0d3255bfef95601890afd80709');
  t.equal(sha1('abc'), 'a9993e364706816aba3e25717850c26c9cd0d89d');
  t.equal(sha1('\x00\x80\xff'), 'f883686921f6ae7b94c63937715256438dc15d16');
});
