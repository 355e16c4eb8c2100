import { SECOND_LEVEL } from '../../base/feature-level.ts';
import type { NodeId } from '../../base/ids.ts';
import { FRAME_SPACE, numbersFrame, readNumbers } from '../links/frame.ts';
import type { Peers } from '../links/peers.ts';
import type { SpaceState } from './budget.ts';

/** Whether the log's disk takes writes now. */
export type DiskState = 'ok' | 'full' | 'hangs';

/** In the order of their numbers in a frame. */
const STATES: readonly SpaceState[] = ['ample', 'tight', 'low', 'failing'];
const DISKS: readonly DiskState[] = ['ok', 'full', 'hangs'];
/** Milliseconds between two reports, and for which one counts. */
const REPORT_INTERVAL = 100;
const REPORT_LIFETIME = 3000;

export interface SpaceReport {
  readonly state: SpaceState;
  readonly disk: DiskState;
  /** What the free space allows for the sender's log, and for one entry. */
  readonly limit: number;
  readonly largestEntry: number;
  /** As in the sender's `DiskBudget`. */
  readonly leastGain: number;
  /** The largest snapshot that it could take instead of its own files. */
  readonly capacity: number;
  /** From a leader: the members that it commits without, because they are short of storage or slow. */
  readonly excused: readonly number[];
}

export const AMPLE: SpaceReport = {
  state: 'ample',
  disk: 'ok',
  limit: Number.POSITIVE_INFINITY,
  largestEntry: Number.POSITIVE_INFINITY,
  leastGain: 0,
  capacity: 0,
  excused: [],
};

/** What members tell each other about their storage. One with plenty of room says nothing. */
export class SpaceReports {
  readonly #peers: Pick<Peers, 'all'>;
  readonly #heard: Map<NodeId, { readonly report: SpaceReport; readonly at: number }> = new Map();
  #told = { news: '', at: 0 };

  constructor(peers: Pick<Peers, 'all'>) {
    this.#peers = peers;
  }

  of(id: NodeId): SpaceReport {
    return this.#heard.get(id)?.report ?? AMPLE;
  }

  /** False if the frame is malformed. An empty one withdraws the last report. */
  heard(from: NodeId, header: Buffer, at: number): boolean {
    const numbers = readNumbers(header);
    const [code = -1, limit = 0, largestEntry = 0, leastGain = 0, capacity, diskCode = 0] = numbers;
    const excused = numbers.slice(6);
    const state = STATES[code];
    this.#heard.delete(from);
    if (state === undefined || capacity === undefined) return header.length === 0;
    const disk = DISKS[diskCode] ?? 'ok';
    const report = { state, disk, limit, largestEntry, leastGain, capacity, excused };
    this.#heard.set(from, { report, at });
    return true;
  }

  /** Called periodically with this node's report, if it has one. */
  exchange(own: SpaceReport | null, now: number): void {
    for (const [id, { at }] of this.#heard) if (now > at + REPORT_LIFETIME) this.#heard.delete(id);
    const news = own === null ? '' : `${own.state} ${own.excused}`;
    if (news === this.#told.news && (own === null || now < this.#told.at + REPORT_INTERVAL)) return;
    this.#told = { news, at: now };
    const numbers = own === null ? [] : numbersOf(own);
    const finite = numbers.map((number) => Math.min(number, Number.MAX_SAFE_INTEGER));
    const frame = numbersFrame(FRAME_SPACE, finite);
    for (const link of this.#peers.all()) {
      // Older builds close the link on a frame that they do not know.
      if (link.level <= SECOND_LEVEL) continue;
      link.send([frame]);
      link.flush();
    }
  }
}

function numbersOf(report: SpaceReport): number[] {
  const { state, disk, limit, largestEntry, leastGain, capacity, excused } = report;
  const sizes = [limit, largestEntry, leastGain, capacity];
  return [STATES.indexOf(state), ...sizes, DISKS.indexOf(disk), ...excused];
}
