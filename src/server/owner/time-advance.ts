import { assert } from '../../base/assert.ts';
import type { AdvancingTime, Shared } from '../node/shared.ts';

/** This node's part in `advanceTime()`. See "Advancing the time" in SPEC.md. */
export class TimeAdvance implements AdvancingTime {
  readonly listeners: Set<() => void> = new Set();
  readonly #host: Pick<Shared, 'node' | 'settings' | 'events'>;
  #ordered = 0;
  #announced = 0;

  constructor(host: Pick<Shared, 'node' | 'settings' | 'events'>) {
    this.#host = host;
    if (!host.settings.enableAdvanceTime) return;
    host.events.turnEnded.add(() => {
      this.#propose();
      if (this.offset === this.#announced) return;
      this.#announced = this.offset;
      for (const listener of [...this.listeners]) listener();
    });
  }

  get offset(): number {
    return this.#host.node.member?.keyspace.timeOffset ?? 0;
  }

  get target(): number {
    return Math.max(this.offset, this.#ordered);
  }

  advanceTo(offset: number): void {
    assert(this.#host.settings.enableAdvanceTime, 'only a server that allows it advances its time');
    this.#ordered = Math.max(this.#ordered, offset);
    this.#propose();
  }

  #propose(): void {
    const { replica } = this.#host.node;
    if (replica?.servesReads !== true || !replica.raft.acceptsProposals) return;
    if (replica.appender.advanceTime(this.#ordered)) replica.touch();
  }
}
