import type { PeerQuestions } from '../../server/status/peer-questions.ts';
import type { ClusterEvent } from '../../status/types.ts';
import type { HttpHost } from './host.ts';

/** Milliseconds between copies of the other members' events, and to wait for them. */
const COPY_INTERVAL = 5000;
const GATHER_MS = 300;
/** Of each kind, from all other members together. */
const MAX_EVENTS = 300;
/** Nodes that record the same text within so many ms have seen the same event. */
const SAME_EVENT_MS = 5000;

/** Copies of the other members' timelines: what a node has seen matters most once it is dead. */
export class EventArchive {
  readonly #server: HttpHost;
  readonly #peers: PeerQuestions;
  /** By kind, then by the whole event as text. */
  readonly #copies: Map<string, Map<string, ClusterEvent>> = new Map();
  /** By member: the time of its newest event. */
  #newest: ReadonlyMap<number, number> = new Map();
  #copiedAt = 0;

  constructor(server: HttpHost, peers: PeerQuestions) {
    this.#server = server;
    this.#peers = peers;
    server.events.memberTick.add(({ now }) => {
      if (now >= this.#copiedAt + COPY_INTERVAL) this.#copy(() => {});
    });
  }

  /** The events of the whole group, newest first. */
  list(done: (events: ClusterEvent[]) => void): void {
    this.#copy(() => {
      const copies = [...this.#copies.values()].flatMap((ofKind) => [...ofKind.values()]);
      done(merged([...this.#server.status.timeline.list(), ...copies]));
    });
  }

  #copy(done: () => void): void {
    this.#copiedAt = this.#server.now();
    const others = this.#peers.members.slice(1);
    const newest = new Map(others.map((id) => [id, this.#newest.get(id) ?? 0]));
    this.#newest = newest;
    let left = others.length;
    if (left === 0) done();
    for (const [id, since] of newest) {
      const question = { kind: 'events', parameters: { since: `${since}` }, user: '', from: '' };
      this.#peers.ask(id, question, GATHER_MS, (answer) => {
        for (const event of answer.status === 200 ? (answer.value as ClusterEvent[]) : []) {
          this.#keep(event);
          newest.set(id, Math.max(event.time, newest.get(id) ?? 0));
        }
        if (--left === 0) done();
      });
    }
  }

  #keep(event: ClusterEvent): void {
    const ofKind = this.#copies.get(event.kind) ?? new Map<string, ClusterEvent>();
    this.#copies.set(event.kind, ofKind.set(JSON.stringify(event), event));
    const [oldest = ''] = ofKind.keys();
    if (ofKind.size > MAX_EVENTS) ofKind.delete(oldest);
  }
}

/** Newest first, and each event once: with its cause, if any node knows that. */
function merged(events: ClusterEvent[]): ClusterEvent[] {
  const kept: ClusterEvent[] = [];
  const latest = new Map<string, { readonly at: number; readonly nodes: Set<string> }>();
  for (const event of events.sort((a, b) => a.time - b.time)) {
    const same = event.author === null ? latest.get(event.text) : undefined;
    const first = same === undefined ? undefined : kept[same.at];
    // A term has one leader, however late a node hears of it.
    const isNear = event.kind === 'election' || event.time - (first?.time ?? 0) < SAME_EVENT_MS;
    if (same !== undefined && first !== undefined && isNear && !same.nodes.has(event.node)) {
      same.nodes.add(event.node);
      kept[same.at] = { ...first, cause: first.cause ?? event.cause };
    } else {
      latest.set(event.text, { at: kept.length, nodes: new Set([event.node]) });
      kept.push(event);
    }
  }
  return kept.reverse();
}
