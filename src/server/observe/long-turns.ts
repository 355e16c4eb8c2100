import type { DelayCause } from '../../base/delay-causes.ts';
import type { LongTurnsOfCause } from '../../commands/observer.ts';
import { isExec } from '../../commands/transactions/exec.ts';
import type { Replica } from '../../replica/replica.ts';
import type { TaskName } from '../../world/background/budget.ts';
import type { World } from '../../world/world.ts';

const TASK_CAUSES: Readonly<Record<TaskName, DelayCause>> = {
  'snapshot-write': 'snapshot',
  'snapshot-send': 'snapshot',
  export: 'snapshot',
  expiry: 'expiry',
  eviction: 'eviction',
  indexing: 'indexing',
  'slot-move': 'slot-move',
  'warm-up': 'other',
};

/** Background tasks do a part of their work in these commands, which every node applies. */
const COMMAND_CAUSES: ReadonlyMap<string, DelayCause> = new Map([
  ['raft.evict', 'eviction'],
  ['raft.index-drop-batch', 'indexing'],
  ['raft.slot-entry', 'slot-move'],
]);

/** Tells the meter of a slow command that is not part of a script or transaction. */
export function reportCommand({ meter }: World, name: string, milliseconds: number): void {
  const cause = COMMAND_CAUSES.get(name);
  if (cause === undefined) meter?.addCommand(isExec(name) ? 'exec' : name, milliseconds);
  else meter?.add(cause, milliseconds);
}

type Parts = { readonly world: World; readonly node: { readonly replica: Replica | null } };

const NONE: LongTurnsOfCause = { count: 0, total: 0, longest: 0, command: '', lastAt: 0 };

/** The long turns of this node, by cause. Unlike the latency monitor, this is always on. */
export class LongTurns {
  /** For metrics, which never go back. */
  readonly sinceStart: Map<DelayCause, LongTurnsOfCause> = new Map();
  /** For LATENCY DOCTOR. LATENCY RESET clears it. */
  readonly sinceReset: Map<DelayCause, LongTurnsOfCause> = new Map();

  /** `interval`: how often the caller requests the end of a turn from the meter, in ms. */
  watch({ world, node }: Parts, interval: number): void {
    const { meter, background, clock } = world;
    if (meter === undefined) return;
    background.onSlice = (name, microseconds) => meter.add(TASK_CAUSES[name], microseconds / 1000);
    meter.watch((cause, milliseconds, command) => {
      // Loading is not a background task, since the node has nothing else to do.
      const isLoading = cause === 'other' && node.replica?.snapshots.isLoading === true;
      this.#note(isLoading ? 'snapshot' : cause, milliseconds, command, clock.wall());
    }, interval);
  }

  #note(cause: DelayCause, milliseconds: number, command: string, wall: number): void {
    for (const causes of [this.sinceStart, this.sinceReset]) {
      const before = causes.get(cause) ?? NONE;
      causes.set(cause, {
        count: before.count + 1,
        total: before.total + milliseconds,
        longest: Math.max(before.longest, milliseconds),
        command: milliseconds > before.longest ? command : before.command,
        lastAt: wall,
      });
    }
  }
}
