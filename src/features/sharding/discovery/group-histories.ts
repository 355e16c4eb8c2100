import {
  type History,
  historyNumbers,
  isForked,
  merged,
  NO_HISTORY,
  readHistory,
  termStartOf,
} from '../../../replica/repair/history.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { shortId } from '../../../status/problems.ts';
import type { Alarm } from '../../../status/types.ts';
import type { CommittedLog } from '../messages.ts';

interface KnownHistory {
  readonly cluster: string;
  readonly history: History;
  /** The group has since reported other entries in the place of these. */
  readonly isLost: boolean;
}

/**
 * If all volumes of a group are rolled back together, none of its members can tell. So leaders send their
 * history with the slot map, and the other groups compare it with the last one, as members do.
 */
export class GroupHistories {
  readonly #host: Pick<Shared, 'node' | 'logger'>;
  /** By the id of a group in the slot map. */
  readonly #known: Map<string, KnownHistory> = new Map();

  constructor(host: Pick<Shared, 'node' | 'logger'>) {
    this.#host = host;
  }

  get own(): CommittedLog | undefined {
    const { replica } = this.#host.node;
    if (replica === null) return undefined;
    return { cluster: replica.clusterId, history: historyNumbers(replica.rollback.history) };
  }

  /** A late or deposed leader's report does no harm, because an older history is still true. */
  compare(group: string, { cluster, history: numbers }: CommittedLog): void {
    const history = readHistory(numbers) ?? NO_HISTORY;
    const known = this.#known.get(group);
    if (known?.cluster !== cluster) this.#known.set(group, { cluster, history, isLost: false });
    else if (isForked(known.history, history)) {
      if (!known.isLost) this.#host.logger.warning(`This node ${lossText(group, known.history)}`);
      this.#known.set(group, { ...known, isLost: true });
    } else if (!known.isLost || termStartOf(history, known.history.index) !== undefined)
      this.#known.set(group, { cluster, history: merged(known.history, history), isLost: false });
  }

  /** A group that has been removed or restored since is left out. */
  get alarms(): Alarm[] {
    const view = this.#host.node.replica?.keyspace.slots;
    return [...this.#known].flatMap(([group, { cluster, history, isLost }]): Alarm[] => {
      const record = view?.group(group);
      const isCurrent = record?.status === 'active' && (record.cluster ?? cluster) === cluster;
      return isLost && isCurrent
        ? [{ code: 'history-forked', text: lossText(group, history) }]
        : [];
    });
  }
}

function lossText(group: string, { index }: History): string {
  return (
    `has found that group ${shortId(group)} was rolled back: it no longer has entry ${index}, which it had ` +
    'committed. Acknowledged writes may be missing. Put its newer files back, or check the data and then ' +
    'restart this node to clear the problem'
  );
}
