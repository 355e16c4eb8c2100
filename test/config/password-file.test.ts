import t from 'tap';
import { launch } from '../../src/config/launch.ts';

const start = (line: string, files: Record<string, string>) =>
  launch(line.split(' '), (path) => {
    if (!(path in files)) throw new Error('no such file');
    return files[path];
  });

t.test('a password comes from a file, however its line ends', async (t) => {
  for (const pw of [' a"b', ' a"b\n', ' a"b\r\n \r\n', '\xef\xbb\xbf a"b\n']) {
    const { config } = start('--requirepass-file pw --raft.cluster-password-file pw', { pw });
    t.has(config.settings, { requirepass: ' a"b', raftClusterPassword: ' a"b' });
  }
});

t.test('a file without exactly one password stops the start, and is not quoted', async (t) => {
  for (const [files, reason] of [
    [{}, /cannot read the password file 'pw'/],
    [{ pw: '\n' }, /is empty/],
    [{ pw: 'hidden\nhidden' }, /has several lines/],
  ]) {
    const text = start('--requirepass-file pw', files).lines.join('\n');
    t.match(text, reason);
    t.notMatch(text, 'hidden');
  }
});

t.test('CONFIG REWRITE keeps the directive, and leaves the password out', async (t) => {
  const conf = 'requirepass-file pw\n';
  t.equal(start('conf', { conf, pw: 'hidden' }).config.rewrite(conf), conf);
});
