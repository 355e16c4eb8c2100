import { assert } from '../../base/assert.ts';
import type { Lane, Relay } from './lane.ts';

/** The commands that wait to be sent to a leader, over all clients of this node. */
export class WaitingLanes {
  readonly #lanes: Set<Lane> = new Set();
  #count = 0;

  /** The lanes in which a command waits. */
  get lanes(): ReadonlySet<Lane> {
    return this.#lanes;
  }

  /** Of commands. */
  get count(): number {
    return this.#count;
  }

  /** `since`: when it began to wait for a leader. */
  add(relay: Relay, since: number): void {
    relay.since = since;
    relay.lane.wait(relay);
    this.#lanes.add(relay.lane);
    this.#count++;
  }

  removeFirst(lane: Lane): void {
    this.#removed(lane, lane.waiting.shift());
  }

  removeLast(lane: Lane): void {
    this.#removed(lane, lane.waiting.pop());
  }

  #removed(lane: Lane, relay: Relay | undefined): void {
    assert(relay !== undefined && this.#count > 0, 'waiting commands are counted');
    this.#count--;
    if (lane.waiting.length === 0) this.#lanes.delete(lane);
  }
}
