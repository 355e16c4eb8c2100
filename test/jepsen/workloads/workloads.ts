import type { Address } from '../client.ts';
import type { Workload } from '../workload.ts';
import { Appends } from './appends.ts';
import { Banks } from './banks.ts';
import { Counters, Ids } from './counters.ts';
import { Deadlines } from './deadlines.ts';
import { Leases } from './leases.ts';
import { Locks } from './locks.ts';
import { Messages } from './messages.ts';
import { Pipelines } from './pipelines.ts';
import { Queues } from './queues.ts';
import { Registers } from './registers.ts';
import { Sets } from './sets.ts';
import { SpreadAppends } from './spread-appends.ts';

/** `isSpread`: the keys of a command may be in any slots. */
type Maker = (addresses: readonly Address[], isSpread: boolean) => Workload<unknown>;

/** What a run needs of a workload is the same for all; only the workload itself looks into its actions. */
function erased<A>(workload: Workload<A>): Workload<unknown> {
  return workload as Workload<unknown>;
}

const MAKERS: Readonly<Record<string, Maker>> = {
  appends: (_, isSpread) => erased(isSpread ? new SpreadAppends() : new Appends()),
  registers: () => erased(new Registers()),
  locks: () => erased(new Locks()),
  counters: () => erased(new Counters(false)),
  'old-reads': () => erased(new Counters(true)),
  ids: () => erased(new Ids()),
  sets: () => erased(new Sets()),
  queues: () => erased(new Queues()),
  banks: (_, isSpread) => erased(new Banks(isSpread)),
  deadlines: () => erased(new Deadlines()),
  leases: (_, isSpread) => erased(new Leases(isSpread)),
  pipelines: (_, isSpread) => erased(new Pipelines(isSpread)),
  messages: (addresses) => erased(new Messages(addresses)),
};

export const WORKLOADS: readonly string[] = Object.keys(MAKERS);

export function makeWorkload(
  name: string,
  addresses: readonly Address[],
  isSpread = false,
): Workload<unknown> {
  const make = MAKERS[name];
  if (make === undefined) {
    throw new Error(`there is no workload '${name}'; there are ${WORKLOADS.join(', ')}`);
  }
  return make(addresses, isSpread);
}
