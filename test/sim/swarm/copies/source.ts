import type { Prng } from '../../../../src/base/prng.ts';
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import type { Address } from '../../../../src/world/world.ts';
import type { Run } from '../run.ts';
import { type Contents, idsIn } from './contents.ts';
import { History } from './history.ts';
import type { Drawn, Workload } from './workload.ts';

export interface Write extends Drawn {
  readonly id: string;
  readonly start: number;
  /** Infinity: its client has got no reply. */
  acknowledgedAt: number;
}

/** A standby or an archive, as its source's clients see it. */
export interface Copy {
  /** The names of its machines. */
  readonly machines: readonly string[];
  /** Whether it has got its source's data, and gets the writes. */
  readonly isFollowing: boolean;
  /** Whether it has ever stored the write. */
  hasStored(write: Write): boolean;
}

/** A server that is copied, with the truth about its data. */
export abstract class Source {
  readonly history: History = new History();
  /** By id. */
  readonly writes: Map<string, Write> = new Map();
  readonly copies: Copy[] = [];
  /** When it last lost data, or something happened that the manual says a copy takes for that. */
  lostAt: number = Number.NEGATIVE_INFINITY;
  /** The acknowledged writes that it lacked at any of its losses, named as in {@link present}. */
  readonly onceLacked: Set<string> = new Set();
  /** When it last replaced its data in a way that the manual lets a copy follow. */
  replacedAt: number = Number.NEGATIVE_INFINITY;
  readonly run: Run;

  constructor(run: Run) {
    this.run = run;
  }

  abstract readonly isRedis: boolean;
  abstract readonly password: string | undefined;
  /** The names of its machines. */
  abstract readonly machines: readonly string[];
  /** Whether the times in its stream are true ones. */
  abstract readonly tellsTime: boolean;

  noteLoss(): void {
    this.lostAt = this.run.now;
    const present = this.present();
    for (const { id, tags, acknowledgedAt } of this.writes.values())
      for (const tag of tags)
        if (acknowledgedAt <= this.lostAt && !present.has(tag + id)) this.onceLacked.add(tag + id);
  }

  /** Undefined: no server of it is ready. */
  abstract address(random: Prng): Address | undefined;
  /** Brings {@link history} and the times of losses up to date. */
  abstract update(): void;
  /** The writes that it has now, each as a tag followed by the id. */
  abstract present(): Set<string>;
  /** All its data, once the faults have ended. */
  abstract keyspaces(): Keyspace[];
  /** Writes until the run ends. */
  abstract work(random: Prng): Promise<unknown>;

  /** Whether an unrelated cluster has taken over any of its addresses. */
  get hasStranger(): boolean {
    return false;
  }

  /** Whether an unrelated cluster has taken this address over. */
  isStrangerAt(_address: Address | undefined): boolean {
    return false;
  }

  protected begin(workload: Workload, isLocal = false): Write {
    const id = `w${this.writes.size + 1}`;
    const times = { start: this.run.now, acknowledgedAt: Number.POSITIVE_INFINITY };
    const write = { id, ...times, ...workload.draw(id, isLocal) };
    this.writes.set(id, write);
    return write;
  }

  /** When the newest of their writes began. Only a later loss can concern a copy that has them. */
  ageOf(contents: Contents | null): number {
    const last = [...(contents?.values() ?? [])].flatMap((content) => idsIn(content).slice(-1));
    return Math.max(0, ...last.map((id) => this.writes.get(id)?.start ?? 0));
  }
}
