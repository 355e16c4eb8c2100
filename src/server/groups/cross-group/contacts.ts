import type { GroupAnswer } from './work.ts';

/** Remembers what the answers of each group have told this node about it. It is pure. */
export class Contacts {
  /** When each group last showed that it commits entries, by this node's monotonic clock. */
  readonly #committedAt: Map<string, number> = new Map();

  /** The group has answered a part that waits for its log: a `prepare`, a `decide` or a ping. */
  answered(group: string, { status, reason }: GroupAnswer, now: number): void {
    if (status === 'ok') this.#committedAt.set(group, now);
    else if (reason === 'error') this.#committedAt.delete(group);
  }

  hasCommittedSince(group: string, time: number): boolean {
    return (this.#committedAt.get(group) ?? Number.NEGATIVE_INFINITY) >= time;
  }
}
