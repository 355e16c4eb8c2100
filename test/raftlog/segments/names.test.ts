import t from 'tap';
import { segmentNumbers } from '../../../raftlog/segments/names.ts';
import { systemError } from '../../support/faulty-files.ts';

t.test('the segments of another log in the folder do not count', async (t) => {
  const list = () => ['a.log.0000000001.seg', 'b.log.0000000002.seg'];
  t.same(segmentNumbers({ list }, '/data/b.log'), [2]);
});

t.test('a missing folder has no segments, but an unreadable one may have', async (t) => {
  const failing = (error) => ({
    list() {
      throw error;
    },
  });
  for (const code of ['ENOENT', 'ENOTDIR'])
    t.same(segmentNumbers(failing(systemError(code, 'list')), '/data/log'), []);
  t.throws(() => segmentNumbers(failing(systemError('EIO', 'list')), '/data/log'), { code: 'EIO' });
});
