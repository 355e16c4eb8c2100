import t from 'tap';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import { KEYS_PER_ROUND, sampleChecksum } from '../../src/keyspace/sample-checksum.ts';

const KEYS = 3 * KEYS_PER_ROUND;

function filled(wrong: number): Keyspace {
  const keyspace = new Keyspace();
  for (let i = 0; i < KEYS; i++) keyspace.database(i % 5).set(`k${i}`, i === wrong ? 'b' : 'a');
  return keyspace;
}

function differingRounds(one: Keyspace, other: Keyspace): number {
  const rounds = [1_800_000_000, 1_800_000_001, 1_800_000_002];
  return rounds.filter((i) => sampleChecksum(one, i) !== sampleChecksum(other, i)).length;
}

t.test('a different write shows in every round, silent damage once in a cycle', async (t) => {
  const right = filled(-1);
  t.equal(differingRounds(right, filled(-1)), 0);
  for (const wrong of [0, 1, 1500, KEYS - 3]) {
    const damaged = filled(wrong);
    t.equal(differingRounds(right, damaged), 3);
    damaged.checksum.value = right.checksum.value;
    t.equal(differingRounds(right, damaged), 1);
  }
});
