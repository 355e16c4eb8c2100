import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { plainUnion, vectorUnion } from '../../../src/commands/hyperloglog/union.ts';
import { denseOf } from '../../../src/keyspace/string/hyperloglog.ts';
import { emptyHyperloglog, REGISTERS } from '../../../src/keyspace/string/hyperloglog-format.ts';
import { SEED } from '../../support/seed.ts';

for (const make of [vectorUnion, plainUnion]) {
  t.test(`${make.name} keeps the maximum of each register`, async (t) => {
    const random = new Prng(SEED, 1);
    const sparse = emptyHyperloglog().view();
    const union = make();
    let expected = new Uint8Array(REGISTERS);
    for (const ranks of [2, 64, 16, 64]) {
      const registers = expected.map(() => random.below(ranks));
      expected = expected.map((rank, i) => Math.max(rank, registers[i] as number));
      t.ok(union.add(denseOf(sparse, registers)));
      t.ok(union.add(sparse));
      t.equal(Buffer.compare(union.registers, expected), 0);
    }
    t.notOk(union.add(sparse.subarray(0, -1)), 'a run that is cut short');
  });
}
