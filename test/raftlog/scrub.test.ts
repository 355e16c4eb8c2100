import t from 'tap';
import { type Log, logFiles } from '../../raftlog/index.ts';
import { FaultyFiles } from '../support/faulty-files.ts';
import { finishNow } from './compaction-fixture.ts';
import { appendNow, type FixtureOptions, newLog, PATH, reopen, textsOf } from './log-fixture.ts';

const CORRUPT = { code: 'RAFTLOG_CORRUPT' };
const SHAPES: Record<string, FixtureOptions> = {
  'one file': {},
  segments: { segmentsFrom: 1, segmentBytes: () => 300 },
};

function pass(log: Log): number {
  let steps = 1;
  while (!log.scrub(128)) steps++;
  return steps;
}

for (const [shape, options] of Object.entries(SHAPES)) {
  const filled = () => {
    const files = new FaultyFiles();
    const log = newLog(files, options);
    appendNow(files, log, { term: 1, texts: ['a', 'b'.repeat(400), 'c'] });
    appendNow(files, log, { term: 2 });
    appendNow(files, log, { term: 2, first: 3, texts: ['d', ''] });
    return { files, log, data: logFiles(files, PATH).data };
  };

  t.test(`${shape}: a pass finds every flipped byte`, async (t) => {
    const { files, log, data } = filled();
    for (const path of data) {
      const file = files.open(path, { create: false });
      for (const [at, byte] of files.bytes(path).entries()) {
        file.write([Buffer.of(byte ^ 4)], at);
        t.throws(() => pass(log), { ...CORRUPT, file: path });
        file.write([Buffer.of(byte)], at);
        pass(log);
      }
    }
  });

  t.test(
    `${shape}: a pass takes small steps, and ends although the log grows faster`,
    async (t) => {
      const { files, log } = filled();
      const steps = pass(log);
      t.ok(steps >= 7);
      for (let step = 1; step <= steps; step++) {
        t.equal(log.scrub(128), step === steps);
        appendNow(files, log, { term: 2, texts: ['x'.repeat(500)] });
      }
    },
  );

  for (const harm of ['cut', 'deleted']) {
    t.test(`${shape}: retiring and compacting gets rid of a ${harm} file`, async (t) => {
      const { files, log, data } = filled();
      const path = data[0] as string;
      if (harm === 'cut') {
        files.open(path, { create: false }).truncate(300);
        t.throws(() => log.read(1, 4, 9999), { ...CORRUPT, index: 2, file: path });
      } else files.remove(path);
      t.throws(() => pass(log), CORRUPT);
      const index = log.retire();
      appendNow(files, log, { term: 2, texts: ['e'] });
      t.equal(finishNow(files, log.compact(index)), null);
      pass(log);
      t.equal(textsOf(reopen(files.afterPowerCut(() => 'lost'))), 'e');
    });
  }
}
