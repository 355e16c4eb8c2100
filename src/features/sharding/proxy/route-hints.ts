import { isError, type Reply } from '../../../resp/reply.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import { merge } from '../../../slots/directory.ts';
import { without } from '../../../slots/ranges.ts';
import { SlotView } from '../../../slots/slot-view.ts';
import { type News, newest, outdated, type SlotState } from '../../../slots/state.ts';
import type { Calls } from '../calls/calls.ts';
import type { GroupsHost } from '../host.ts';
import { newsText, reader } from '../messages.ts';
import type { SlotStore } from '../slot-store.ts';

/** Milliseconds between two questions to a group, and for which hints are kept after the last. */
const ASK_INTERVAL = 300;
const LIFETIME = 10_000;

/**
 * The slot map is in the log, so a node whose group cannot store entries does not learn where slots have
 * gone. It then asks the other groups, and keeps their maps in memory. These hints only choose where a
 * command is sent. Whether a group serves it is still decided by that group's own log.
 */
export class RouteHints {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #calls: Calls;
  readonly #asking: Set<string> = new Set();
  #askedAt: number = Number.NEGATIVE_INFINITY;

  constructor(host: GroupsHost, store: SlotStore, calls: Calls) {
    this.#host = host;
    this.#store = store;
    this.#calls = calls;
    host.events.memberTick.add(({ space, self }) => {
      if (store.view === null) return;
      if (space.isStuck || space.isLeftBehind(self)) this.refresh();
      else if (host.now() > this.#askedAt + LIFETIME) store.hint(null);
    });
  }

  /** This node's map may be out of date. */
  refresh(): void {
    const { view, routes, isApart } = this.#store;
    const now = this.#host.now();
    if (view === null || isApart || now < this.#askedAt + ASK_INTERVAL) return;
    this.#askedAt = now;
    for (const { id, status } of routes?.state.groups ?? []) {
      if (id === view.state.self || status !== 'active' || this.#asking.has(id)) continue;
      this.#asking.add(id);
      this.#calls.toGroup(id, ['RAFT.SLOTS', 'STATE'], (reply) => {
        this.#asking.delete(id);
        this.#takeIn(mapIn(reply, id));
      });
    }
  }

  #takeIn(news: News | null): void {
    const { view, routes } = this.#store;
    if (news === null || view === null || routes === null) return;
    const next = withNews(routes.state, news);
    if (newsText(next) !== newsText(routes.state)) this.#store.hint(new SlotView(next));
  }
}

function withNews(state: SlotState, news: News): SlotState {
  const { departure } = state;
  const { placement } = news;
  return {
    ...state,
    ...(placement && placement.version > (state.placement?.version ?? 0) && { placement }),
    groups: merge(state, { ranges: [], groups: news.groups }).groups,
    ranges: newest(state.ranges, news.ranges),
    departure: departure && {
      ...departure,
      slots: without(departure.slots, outdated(news, departure.slots)),
    },
  };
}

const readMap = reader<{ state: News & { self: string } }>(
  'the slot map',
  'slotMapFacts',
  ({ state }) => [state.ranges],
);

/** Null unless it is a valid map of this group. */
function mapIn(reply: Reply, group: string): News | null {
  const facts = readMap(textIn(reply));
  return isError(facts) || facts.state.self !== group ? null : facts.state;
}
