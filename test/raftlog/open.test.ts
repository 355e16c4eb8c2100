import t from 'tap';
import { inspectLog, logFiles } from '../../raftlog/index.ts';
import { indexPath } from '../../raftlog/index-file.ts';
import { decide } from '../../raftlog/recovery.ts';
import { segmentPath, tombstonePath } from '../../raftlog/segments/names.ts';
import { writeAgain } from '../../raftlog/write-again.ts';
import { FaultyFiles, systemError } from '../support/faulty-files.ts';
import { baseAt, craftedFile, diskWith, flipped } from './crafted-files.ts';
import { appendNow, closeNow, encode, newLog, PATH, reopen, textsOf } from './log-fixture.ts';

const TWO = { first: 1, last: 2 };
/** Where {@link TWO} ends. */
const END = craftedFile({}, TWO).length;
const TORN = Buffer.concat([craftedFile({}, TWO), Buffer.from('torn')]);

const opened = (bytes, options = {}) => reopen(diskWith({ [PATH]: bytes }), options);

/** The disk of a log that was closed with two entries. */
function closed(options = {}): FaultyFiles {
  const files = new FaultyFiles();
  const log = newLog(files, options);
  appendNow(files, log, { term: 1, texts: ['a', 'b'] });
  closeNow(files, log);
  return files;
}

t.test('a log is created over the leftovers of a removal, but not over a segment', async (t) => {
  const segment = { [segmentPath(PATH, 0)]: craftedFile({ part: 'first' }, TWO) };
  t.equal(newLog(diskWith({ ...segment, [tombstonePath(PATH)]: Buffer.alloc(0) })).lastIndex, 0);
  t.throws(() => newLog(diskWith(segment)), { code: 'RAFTLOG_EXISTS' });
});

t.test('a replacement has the next generation, and nothing of the old index', async (t) => {
  const files = closed();
  closeNow(files, newLog(files, { replace: true }));
  t.equal(
    inspectLog(files, PATH, ({ log }) => log.header.generation),
    1,
  );
  // Without a readable header the generation starts over, so the old index would fit the new log.
  const damaged = closed();
  damaged.put(PATH, flipped(damaged.bytes(PATH), 20));
  t.equal(newLog(damaged, { replace: true }).lastIndex, 0);
});

t.test('a log that cannot be read can be replaced', async (t) => {
  const files = closed();
  const { open } = FaultyFiles.prototype;
  const old = files.bytes(PATH);
  files.open = (path, options) => {
    if (path === PATH && files.bytes(PATH).equals(old)) throw systemError('EIO', path);
    return open.call(files, path, options);
  };
  t.equal(newLog(files, { replace: true }).lastIndex, 0);
});

t.test('a creation that fails at its last step leaves no files', async (t) => {
  const files = new FaultyFiles();
  files.syncDirectory = () => {
    if (files.exists(PATH)) throw systemError('EIO', 'folder');
  };
  t.throws(() => newLog(files));
  t.same(logFiles(files, PATH), { data: [], other: [] });
});

t.test('an identity is accepted exactly if the header can hold it', async (t) => {
  for (const identity of [{ clusterId: 'x'.repeat(32) }, { nodeId: 0 }, { nodeId: 2 ** 32 - 1 }])
    t.has(newLog(new FaultyFiles(), identity).recovered, identity);
  for (const identity of [{ nodeId: 1.5 }, { nodeId: -1 }, { nodeId: 2 ** 32 }, { secret: 'ab' }])
    t.throws(() => newLog(new FaultyFiles(), identity), { code: 'RAFTLOG_MISUSE' });
});

t.test('a user who knows of a loss keeps the log from being opened or cut', async (t) => {
  const files = diskWith({ [PATH]: TORN });
  const lacks = (_, isTorn) => (isTorn ? 'entry 3 was acknowledged' : null);
  t.throws(() => reopen(files, { lacks }), { code: 'RAFTLOG_CORRUPT', message: /entry 3/ });
  t.same(files.bytes(PATH), TORN);
  t.equal(opened(craftedFile({}, TWO), { lacks }).lastIndex, 2);
});

t.test('the end of a log has all that is compacted, and its entries by their terms', async (t) => {
  const entries = [
    [1, 9],
    [2, 9],
    [4, 1],
    [4, 2],
    [5, 1],
  ];
  let found: boolean[] = [];
  const lacks = (end) => {
    found = entries.map(([index, term]) => end.has(index, term));
    return null;
  };
  opened(craftedFile({ base: baseAt(2) }, { first: 3, last: 4 }), { lacks });
  t.same(found, [true, true, true, false, false]);
});

t.test('names are durable before leftovers are removed, and again afterwards', async (t) => {
  const steps = (files) => {
    const done: string[] = [];
    files.syncDirectory = () => done.push('sync');
    files.remove = (path) => done.push(path);
    reopen(files);
    return done;
  };
  t.same(steps(closed()), []);
  t.same(steps(closed({ segmentsFrom: 1 })), ['sync']);
  for (const leftover of [segmentPath(PATH, 1), tombstonePath(PATH)]) {
    const files = closed();
    files.put(leftover, Buffer.alloc(0));
    t.same(steps(files), ['sync', leftover, 'sync']);
  }
});

t.test('entries that only the page cache has are written again before the sync', async (t) => {
  const files = diskWith({ [PATH]: craftedFile({}, TWO) });
  const file = files.open(PATH, { create: false });
  const writes = t.capture(Object.getPrototypeOf(file), 'write');
  reopen(files);
  t.same(writes()[0].args, [[files.bytes(PATH).subarray(128)], 128]);
  t.throws(() => writeAgain(file, PATH, 128, END + 1), { message: /the file shrank/ });
});

t.test('zeros ahead of the log are used after a restart, and made anew after a cut', async (t) => {
  const sizeAfterAppend = (tail) => {
    const files = diskWith({ [PATH]: Buffer.concat([craftedFile({}, TWO), tail]) });
    appendNow(files, reopen(files, { preallocate: 8192 }), { term: 1, texts: ['c'] });
    return files.bytes(PATH).length - END;
  };
  t.equal(sizeAfterAppend(Buffer.alloc(1000)), 1000);
  t.ok(sizeAfterAppend(Buffer.alloc(1000, 7)) > 1000);
});

t.test('the index is completed, with a note if entries were missing', async (t) => {
  const files = closed();
  const index = files.bytes(indexPath(PATH));
  files.put(indexPath(PATH), index.subarray(0, -8));
  t.match(reopen(files).recovered.notes, [/not up to date: written from entry 2 on/]);
  const empty = diskWith({ [PATH]: craftedFile({}) });
  t.same(reopen(empty).recovered.notes, []);
  t.equal(
    inspectLog(empty, PATH, ({ log }) => log.index),
    'complete',
  );
});

t.test('a damaged batch is cut off unless a later one says that it was durable', async (t) => {
  const damaged = (watermark) =>
    flipped(
      craftedFile({}, TWO, { first: 3, last: 3 }, { first: 4, last: 4, watermark }),
      END + 70,
    );
  const log = opened(damaged(END));
  t.equal(textsOf(log), '1 2');
  t.notMatch(log.recovered.notes.join(), /were durable/);
  t.throws(() => opened(damaged(END + 1)), {
    message: RegExp(`a later batch says ${END + 1} bytes`),
  });
  t.equal(
    textsOf(opened(flipped(damaged(END + 1), END + 97 + 20))),
    '1 2',
    'a damaged one says nothing',
  );
});

t.test('a loss that only the index reveals names the index', async (t) => {
  const files = closed();
  const { length } = files.bytes(PATH);
  files.put(PATH, files.bytes(PATH).subarray(0, -1));
  t.throws(() => reopen(files), { message: RegExp(`the index file says ${length} bytes`) });
});

t.test('a torn batch does not truncate the entries that it would have replaced', async (t) => {
  const bytes = craftedFile({}, TWO, { first: 2, last: 3, truncates: true });
  t.equal(textsOf(opened(flipped(bytes, bytes.length - 1))), '1 2');
});

t.test('a truncation may begin anywhere from after the base to after the end', async (t) => {
  const truncating = (first) =>
    opened(
      craftedFile({ base: baseAt(2) }, { first: 3, last: 4 }, { first, last: 5, truncates: true }),
    );
  for (const first of [3, 5]) t.equal(textsOf(truncating(first)), '3 4 5');
  t.throws(() => truncating(2), { message: /\(R17\).*starts at index 2/ });
});

t.test('a vote may be cast once in each term', async (t) => {
  const votes = [
    [1, 7],
    [2, 8],
  ].map(([term, vote]) => ({ first: 1, last: 0, hardState: { term, vote } }));
  t.same(opened(craftedFile({}, ...votes)).recovered.hardState, { term: 2, vote: 8 });
});

t.test('a record must end within its batch, if only just', async (t) => {
  const record = encode(1, 1, ['abc'], 0);
  const noteOn = (bodyBytes) =>
    opened(craftedFile({}, { first: 1, last: 1, body: record, bodyBytes })).recovered.notes[0];
  t.match(noteOn(31), /batch ends inside a record header/);
  t.match(noteOn(34), /record is longer than its batch/);
  t.equal(opened(craftedFile({}, { first: 1, last: 1, body: encode(1, 1, [''], 0) })).lastIndex, 1);
});

t.test('findings that the table does not know are no verdict', async (t) => {
  t.throws(() => decide({ file: 'log', stop: 'new', attested: false }), /no recovery row/);
});

t.test('any later batch may say that a damaged one was durable, not only the next', async (t) => {
  const later = [
    { first: 4, last: 4, watermark: END },
    { first: 5, last: 5, watermark: END + 1 },
  ];
  const bytes = flipped(craftedFile({}, TWO, { first: 3, last: 3 }, ...later), END + 70);
  t.throws(() => opened(bytes), { code: 'RAFTLOG_CORRUPT' });
});

t.test('a new log has its name only once its header is durable', async (t) => {
  const files = new FaultyFiles();
  const { syncDirectory } = FaultyFiles.prototype;
  const sizes = [];
  files.syncDirectory = () => {
    syncDirectory.call(files);
    if (files.exists(PATH)) sizes.push(files.afterPowerCut(() => 'lost').bytes(PATH).length);
  };
  newLog(files);
  t.same(sizes, [128]);
});

t.test('what a later batch says was durable is not written again', async (t) => {
  const files = diskWith({ [PATH]: craftedFile({}, TWO, { first: 3, last: 3, watermark: END }) });
  const writes = t.capture(Object.getPrototypeOf(files.open(PATH, { create: false })), 'write');
  reopen(files);
  t.equal(writes()[0].args[1], END);
});

/** Returns the paths of the files that are open, from now on. */
function watchOpen(files: FaultyFiles): () => string[] {
  const open = new Map();
  files.open = (path, options) => {
    const file = FaultyFiles.prototype.open.call(files, path, options);
    open.set(file, path);
    return Object.assign(file, { close: () => open.delete(file) });
  };
  return () => [...open.values()];
}

t.test('no file stays open, at whichever step the creation of a log fails', async (t) => {
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const files = new FaultyFiles();
    const stillOpen = watchOpen(files);
    files.stopAfter(steps);
    try {
      const log = newLog(files, { segmentsFrom: 1 });
      files.stopAfter(Number.POSITIVE_INFINITY);
      closeNow(files, log);
      isDone = true;
    } catch (error) {
      t.match(error.message, /power cut/);
    }
    t.same(stillOpen(), [], `after ${steps} steps`);
  }
});

t.test('nor if one of its segments cannot be opened', async (t) => {
  const files = diskWith({
    [segmentPath(PATH, 0)]: craftedFile({ part: 'first' }, TWO),
    [segmentPath(PATH, 1)]: craftedFile({ part: 'next', generation: 1, base: baseAt(2) }),
  });
  const stillOpen = watchOpen(files);
  const { open } = files;
  files.open = (path, options) => {
    if (stillOpen().length > 0) throw systemError('EMFILE', path);
    return open(path, options);
  };
  t.throws(() => reopen(files), /EMFILE/);
  t.same(stillOpen(), []);
});
