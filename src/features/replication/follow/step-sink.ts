import type { LogIndex } from '../../../base/ids.ts';
import { followArgs } from '../../../commands/follow/follow-entry.ts';
import { type Routing, routingOf } from '../../../redis-files/pieces.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Proposed } from './full-sync.ts';

/** Commits the steps of one link in their order. */
export interface StepSink {
  /** The steps that are not applied on this node yet. */
  readonly pending: number;
  /** Tells which group gets which keys of the file that is about to be loaded. */
  routeFile(): Routing;
  /** Why steps wait; empty: they do not. */
  readonly obstacle: string;
  add(proposed: Proposed): void;
  close(): void;
}

/** For a group that follows on its own: each step is an entry of its log. */
export class OwnLog implements StepSink {
  readonly obstacle = '';
  readonly #replica: Replica;
  readonly #attempt: number;
  #unapplied: LogIndex[] = [];

  constructor(replica: Replica, attempt: number) {
    this.#replica = replica;
    this.#attempt = attempt;
  }

  get pending(): number {
    this.#unapplied = this.#unapplied.filter((index) => index > this.#replica.applied);
    return this.#unapplied.length;
  }

  routeFile(): Routing {
    return routingOf(this.#replica.keyspace.slots);
  }

  add({ step, bytes }: Proposed): void {
    this.#unapplied.push(
      this.#replica.appender.own(followArgs({ ...step, attempt: this.#attempt }, bytes)),
    );
    this.#replica.touch();
  }

  close(): void {}
}
