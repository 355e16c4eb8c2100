import { HyperloglogEdit } from '../../keyspace/string/hyperloglog-edit.ts';
import { isDense, REGISTERS } from '../../keyspace/string/hyperloglog-format.ts';
import type { Args } from '../../resp/args.ts';
import { isError, OK, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { verbatim } from '../feed/key-effects.ts';
import { limitsOf } from '../limits/stored.ts';
import { CORRUPT, findHyperloglog, STEPS_OF_A_MERGE } from './lookup.ts';
import { emptyUnion } from './union.ts';

const STEPS_OF_A_RAISE = 2000;

interface PfmergeRequest {
  readonly destination: string;
  readonly sources: readonly string[];
}

function parsePfmerge(args: Args): PfmergeRequest {
  return { destination: args.string(1), sources: readStrings(args, 2) };
}

/** The result is dense if any of the HyperLogLogs is, including the destination. */
function runPfmerge(
  { keyspace, db, budget }: RunContext,
  { destination, sources }: PfmergeRequest,
): Reply {
  const target = findHyperloglog(db, destination);
  if (isError(target)) return target;
  budget.spendSteps((2 + sources.length) * STEPS_OF_A_MERGE);
  budget.raw(2 * REGISTERS);
  const union = emptyUnion();
  const { registers } = union;
  let dense = false;
  for (const key of [destination, ...sources]) {
    const source = findHyperloglog(db, key);
    if (isError(source)) return source;
    if (source === undefined) continue;
    if (isDense(source)) dense = true;
    if (!union.add(source.view())) return CORRUPT;
  }
  // Each change goes through the whole sparse form.
  if (!dense) budget.spendSteps(registers.filter((rank) => rank > 0).length * STEPS_OF_A_RAISE);
  const edit = new HyperloglogEdit(target, limitsOf(keyspace));
  if (dense) {
    if (!edit.setAll(registers)) return CORRUPT;
  } else {
    for (let i = 0; i < REGISTERS; i++) {
      const rank = registers[i] as number;
      if (rank > 0 && edit.raise(i, rank) === 'corrupt') return CORRUPT;
    }
  }
  edit.spoilCardinality();
  db.update(destination, edit.finish());
  return OK;
}

export const pfmerge: DataCommand = dataCommand<PfmergeRequest>({
  name: 'pfmerge',
  kind: 'write',
  arity: -2,
  flags: ['write', 'denyoom'],
  keys: [
    { first: 1, last: 1, step: 1, access: 'RW', effects: ['access', 'insert'] },
    { first: 2, last: -1, step: 1, access: 'RO', effects: ['access'] },
  ],
  group: 'hyperloglog',
  since: '2.8.9',
  summary: 'Stores the union of HyperLogLogs.',
  complexity: 'O(N) for N keys, each with all its registers',
  syntax: 'destkey [sourcekey [sourcekey ...]]',
  event: 'pfadd',
  effect: verbatim,
  parse: parsePfmerge,
  run: runPfmerge,
});
