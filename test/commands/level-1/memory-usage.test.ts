import t from 'tap';
import { Store } from '../../keyspace/store.ts';

/** Recorded from balsa 0.1: after 10, 100 and 600 rounds, each with SAMPLES 0 and 2. */
const RECORDED: readonly (readonly [string, readonly number[]])[] = [
  ['HSET k f# %', [241, 199, 13506, 8422, 228756, 47172]],
  ['SADD k %', [210, 210, 10070, 5078, 210320, 29828]],
  ['SADD k #', [164, 164, 344, 344, 30620, 29528]],
  ['ZADD k # %', [212, 212, 14462, 9470, 226712, 46220]],
  ['RPUSH k %', [194, 194, 8074, 8074, 200130, 248408]],
  [
    'XADD k 1-* f %;XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k >',
    [2500, 2500, 13716, 13716, 243489, 215127],
  ],
  ['APPEND k %', [248, 248, 5334, 5334, 181584, 181584]],
];

for (const [lines, expected] of RECORDED) {
  t.test(`MEMORY USAGE at level 1 after ${lines}`, async (t) => {
    const store = new Store();
    store.keyspace.level = 1;
    const usage: unknown[] = [];
    for (let i = 1; i <= 600; i++) {
      const round = lines.replace('%', '#'.padEnd(i, 'x')).replaceAll('#', String(i));
      for (const line of round.split(';')) store.run(line.split(' '));
      if (![10, 100, 600].includes(i)) continue;
      for (const n of ['0', '2']) usage.push(store.run(['MEMORY', 'USAGE', 'k', 'SAMPLES', n]));
    }
    t.strictSame(usage, expected);
  });
}
