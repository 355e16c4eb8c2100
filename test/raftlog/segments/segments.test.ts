import t from 'tap';
import { runCli } from '../../../raftlog/cli.ts';
import { inspectLog, logFiles } from '../../../raftlog/index.ts';
import { FaultyFiles, systemError } from '../../support/faulty-files.ts';
import { finishNow } from '../compaction-fixture.ts';
import { appendNow, batchFor, closeNow, newLog, PATH, reopen, textsOf } from '../log-fixture.ts';

const CORRUPT = { code: 'RAFTLOG_CORRUPT' };
const dataOf = (files: FaultyFiles) => logFiles(files, PATH).data;
const restarted = (files: FaultyFiles) => reopen(files.afterPowerCut(() => 'lost'));

/** By default two entries fill a segment. */
function filled(bytes = 300) {
  const files = new FaultyFiles();
  const log = newLog(files, { segmentsFrom: 1, segmentBytes: () => bytes });
  for (const text of 'abcdefghi') appendNow(files, log, { term: 1, texts: [text] });
  return { files, log };
}

function compacted(): FaultyFiles {
  const { files, log } = filled();
  finishNow(files, log.compact(3));
  closeNow(files, log);
  return files;
}

t.test('a compaction unlinks segments, and base, size and index survive a restart', async (t) => {
  const { files, log } = filled();
  const before = dataOf(files);
  t.equal(finishNow(files, log.compact(5)), null);
  t.same(dataOf(files), before.slice(2));
  t.equal(log.bytes, 128 + 4 * 97);
  closeNow(files, log);
  t.equal(
    inspectLog(files, PATH, (found) => found.log?.index),
    'complete',
  );
  const again = reopen(files);
  t.same([textsOf(again), again.bytes, again.recovered.notes], ['f g h i', log.bytes, []]);
});

t.test('compactions drop whole pages of the entry table', async (t) => {
  const { files, log } = filled();
  for (let term = 2; term < 6; term++) {
    appendNow(files, log, { term, texts: Array.from({ length: 3000 }, (_, i) => `${i}`) });
    finishNow(files, log.compact(log.lastIndex - 2));
    t.same([textsOf(log), log.base.term], ['2998 2999', term]);
  }
});

t.test('a disk without a free byte is freed again and again, even with one segment', async (t) => {
  const { files, log } = filled(1e6);
  files.space = files.used;
  for (let round = 0; round < 5; round++) {
    while (log.full === null) {
      log.append(batchFor(log, { term: 1, texts: ['x'] }), (error) => t.error(error));
      files.completeSyncs();
    }
    files.space = files.used;
    t.equal(finishNow(files, log.compact(log.durableIndex)), null);
    t.equal(log.full, null);
    t.equal(textsOf(restarted(files)), 'x');
  }
});

t.test('a disk that cannot even overwrite is freed too', async (t) => {
  const { files, log } = filled();
  files.failWrite = systemError('ENOSPC', 'copy on write');
  t.equal(finishNow(files, log.compact(6)), null);
  t.equal(dataOf(files).length, 2);
  t.equal(textsOf(restarted(files)), 'g h i');
});

t.test('a log that cannot roll goes on in its segment, and rolls later', async (t) => {
  const { files, log } = filled();
  files.failRename = systemError('EIO', 'rename');
  for (const text of 'jkl') appendNow(files, log, { term: 1, texts: [text] });
  t.equal(dataOf(files).length, 5);
  files.failRename = null;
  appendNow(files, log, { term: 1, texts: ['m'] });
  t.same([dataOf(files).length, restarted(files).lastIndex], [6, 13]);
});

t.test('rolls and unlinks make no blocking sync', async (t) => {
  const { files, log } = filled();
  const syncs = t.capture(Object.getPrototypeOf(files.open(PATH, { create: false })), 'sync');
  const folderSyncs = t.capture(files, 'syncDirectory');
  for (const text of 'jkl') appendNow(files, log, { term: 1, texts: [text] });
  finishNow(files, log.compact(12));
  t.same([syncs().length, folderSyncs().length, dataOf(files).length], [0, 0, 1]);
});

t.test('a log of a thousand times the segment size has fewer than a hundred files', async (t) => {
  const { files, log } = filled();
  while (log.bytes < 300_000) appendNow(files, log, { term: 1, texts: ['x'.repeat(200)] });
  t.ok(dataOf(files).length < 100);
});

t.test('any segment that is missing, cut, flipped or misplaced is corruption', async (t) => {
  const files = compacted();
  const data = dataOf(files);
  for (const file of data) {
    const bytes = files.bytes(file);
    for (let at = 0; at < bytes.length; at++) {
      for (const harmed of [bytes.subarray(0, at), bytes.map((b, i) => (i === at ? b ^ 1 : b))]) {
        files.put(file, harmed);
        t.match(
          inspectLog(files, PATH, ({ error }) => error),
          { ...CORRUPT, file },
        );
      }
    }
    files.put(file, files.bytes(data.find((other) => other !== file) as string));
    t.throws(() => reopen(files), { ...CORRUPT, file });
    files.remove(file);
    t.throws(() => reopen(files), file === data.at(-1) ? CORRUPT : { ...CORRUPT, file });
    files.put(file, bytes);
  }
  for (const file of data) files.remove(file);
  t.throws(() => reopen(files), CORRUPT);
});

t.test('damage to any other file is harmless', async (t) => {
  for (const path of logFiles(compacted(), PATH).other) {
    for (const bytes of [null, Buffer.alloc(0), Buffer.alloc(500, 7)]) {
      const files = compacted();
      if (bytes === null) files.remove(path);
      else files.put(path, bytes);
      const log = reopen(files, { segmentBytes: () => 1 });
      appendNow(files, log, { term: 1, texts: ['j'] });
      t.match(textsOf(restarted(files)), /^(c )?d e f g h i j$/);
      t.equal(files.bytes(PATH).length, 128);
    }
  }
});

t.test('scrubbing brings a lost head back', async (t) => {
  const { files, log } = filled();
  const head = files.bytes(PATH);
  files.remove(PATH);
  t.ok(log.scrub(1e6));
  t.same(files.bytes(PATH), head);
});

t.test('retired segments go although a truncation has reached into them', async (t) => {
  const { files, log } = filled();
  const old = dataOf(files);
  const index = log.retire();
  files.completeSyncs();
  appendNow(files, log, { term: 2, first: 8, texts: ['H', 'I', 'J'] });
  t.equal(finishNow(files, log.compact(index)), null);
  t.notOk(old.some((path) => files.exists(path)));
  t.equal(textsOf(restarted(files)), 'J');
});

t.test('a single file migrates with the first compaction at the content version', async (t) => {
  const files = new FaultyFiles();
  const log = newLog(files, { segmentsFrom: 3 });
  appendNow(files, log, { term: 1, texts: [...'abcd'] });
  for (const version of [1, 2, 3]) {
    log.contentVersion = version;
    finishNow(files, log.compact(version));
    t.equal(files.bytes(PATH).readUInt32LE(8), version, 'the format that older readers see');
    t.equal(log.isSegmented, version === 3);
  }
  t.same([textsOf(restarted(files)), files.bytes(PATH).length], ['d', 128]);
});

t.test('the command line reads across segments', async (t) => {
  let text = '';
  const out = (line: string) => {
    text += line;
  };
  for (const command of ['dump', 'stat', 'verify']) {
    t.equal(runCli([command, PATH], { out, error: out }, { files: compacted() }), 0);
  }
  t.match(text, /^4 1 1 289 1 d\n5 1 1 192 1 e\n/);
  t.match(text, /04\.seg: 225 bytes after entry 8\n.*ok, 6 entries/);
});
