import type { Frame } from '../../../replica/links/frame.ts';
import type { GroupsHost } from '../host.ts';
import type { Routes } from '../slot-store.ts';
import { GroupLink } from './group-link.ts';
import type { LinkTargets } from './link-targets.ts';

/** Milliseconds after which an unused link is closed. */
const IDLE_LINK = 60_000;

/** Hears what happens on the links besides replies. */
export interface LinkWatcher {
  /** Ahead of all commands on this connection. */
  ready?(group: string, link: GroupLink): void;
  frame(group: string, frame: Frame): void;
  lost?(group: string, hasTracked: boolean): void;
  renamed?(former: string, group: string): void;
}

export function renameKey<T>(byGroup: Map<string, T>, former: string, group: string): void {
  const value = byGroup.get(former);
  byGroup.delete(former);
  if (value !== undefined) byGroup.set(group, value);
}

/** This node's links to the leaders of the groups, which are open while they are used. */
export class GroupLinks {
  readonly #host: GroupsHost;
  readonly #store: Routes;
  readonly #targets: LinkTargets;
  readonly #links: Map<string, GroupLink> = new Map();
  readonly watchers: LinkWatcher[] = [];

  constructor(host: GroupsHost, store: Routes, targets: LinkTargets) {
    this.#host = host;
    this.#store = store;
    this.#targets = targets;
    host.events.tick.add(() => this.tick());
  }

  /** Opens it if there is none, and keeps it from being closed as idle. */
  linkTo(group: string): GroupLink {
    const link = this.#links.get(group) ?? this.#open(group);
    link.usedAt = this.#host.now();
    return link;
  }

  #open(group: string): GroupLink {
    const link: GroupLink = new GroupLink(this.#host, this.#targets, group, {
      isOwnGroup: () =>
        this.#host.node.mirror === null && link.group === this.#store.lastView?.state.self,
      hasLeft: () => this.#store.lastView?.group(link.group)?.status === 'forgotten',
      hasMoved: (slot) => (this.#store.routes?.destination(slot) ?? link.group) !== link.group,
      ready: () => {
        for (const watcher of this.watchers) watcher.ready?.(link.group, link);
      },
      frame: (frame) => {
        for (const watcher of this.watchers) watcher.frame(link.group, frame);
      },
      lost: (hasTracked) => {
        for (const watcher of this.watchers) watcher.lost?.(link.group, hasTracked);
      },
    });
    this.#links.set(group, link);
    return link;
  }

  /** A restored group gets another id when it stops being sharded. Its link goes on under that. */
  rename(former: string, group: string): void {
    const link = this.#links.get(former);
    if (link === undefined || this.#links.has(group)) return;
    link.group = group;
    renameKey(this.#links, former, group);
    for (const watcher of this.watchers) watcher.renamed?.(former, group);
  }

  /** Whether one of these links has that origin. A leader may have one to itself. */
  hasOrigin(origin: number): boolean {
    return [...this.#links.values()].some((link) => link.origin === origin);
  }

  /** Returns why the link to this group is down, if it is. */
  failureOf(group: string): string | undefined {
    const link = this.#links.get(group);
    return link?.isReady === false ? link.failure : undefined;
  }

  flush(): void {
    if (this.#links.size > 0) for (const link of this.#links.values()) link.flush();
  }

  tick(): void {
    for (const [group, link] of this.#links) {
      const now = this.#host.now();
      link.tick(now);
      const isTracking = link.hasTracked && this.#host.pubsub.tracking.counts().clients > 0;
      if (link.unanswered.size > 0 || now - link.usedAt < IDLE_LINK || isTracking) continue;
      this.#links.delete(group);
      link.close();
    }
  }

  close(): void {
    for (const link of this.#links.values()) link.abandon();
    this.#links.clear();
  }
}
