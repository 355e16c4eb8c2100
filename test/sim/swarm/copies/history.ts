import type { Content, Contents } from './contents.ts';

/** A stretch of a group's history in which a tag had one content. The numbers count observations. */
interface State extends Content {
  readonly group: string;
  readonly from: number;
  to: number;
}

interface Line {
  /** By tag. */
  readonly states: Map<string, State>;
  /** The last observation at which the group had no locks. */
  unlockedAt: number;
  seenAt: number;
  /** The tags that its last observation has changed under a lock. */
  committed: ReadonlySet<string>;
}

/**
 * All states that a source has had, also those that it has lost since.
 *
 * A copy may get a group's part of a transaction as early as its lock, and a slot's keys as soon as they
 * have left their former group (`src/features/replication/cluster/SPEC.md`, "Merging"). So such states begin
 * earlier than they were seen, and the last state of a slot that leaves never ends.
 */
export class History {
  /** By tag and text. */
  readonly #states: Map<string, State[]> = new Map();
  /** The latest text for each tag and trail, for messages. */
  readonly #texts: Map<string, string> = new Map();
  readonly #lines: Map<string, Line> = new Map();
  #count = 0;

  /** Takes the next state of a group. */
  add(group: string, contents: Contents, isLocked = false): void {
    const now = ++this.#count;
    const committed = new Set<string>();
    const line: Line = this.#lines.get(group) ?? {
      states: new Map(),
      unlockedAt: 0,
      seenAt: 0,
      committed,
    };
    this.#lines.set(group, line);
    for (const tag of line.states.keys()) if (!contents.has(tag)) line.states.delete(tag);
    for (const [tag, content] of contents) {
      const before = line.states.get(tag);
      if (before?.text === content.text) continue;
      if (before !== undefined) before.to = now;
      // A key that is overdue when its commit is applied is sent as deleted, along with that commit.
      const isOfCommit = line.committed.has(tag) && before?.trail === content.trail;
      const from = before === undefined ? 0 : isOfCommit ? before.from : line.unlockedAt + 1;
      if (line.unlockedAt < line.seenAt) committed.add(tag);
      const state = { ...content, group, from, to: Number.POSITIVE_INFINITY };
      line.states.set(tag, state);
      this.#states.set(tag + content.text, [...this.#find(tag, content), state]);
      this.#texts.set(tag + content.trail, content.text);
    }
    if (!isLocked) line.unlockedAt = now;
    line.seenAt = now;
    line.committed = committed;
  }

  /** Null: each group of the source has had its share of these contents at one moment. */
  whyNever(contents: Contents): string | null {
    for (const [tag, content] of contents) {
      if (this.#find(tag, content).length > 0) continue;
      const text = this.#texts.get(tag + content.trail);
      if (text === undefined) return `the tag ${tag} never had the writes ${content.trail}`;
      const [here, there] = [content.text.split(' '), text.split(' ')];
      const only = (some: string[], others: string[]) => some.filter((x) => !others.includes(x));
      return `after the same writes it has [${only(here, there)}] instead of [${only(there, here)}]`;
    }
    const choices = [...contents].map(([tag, content]) => this.#find(tag, content));
    if (fitTogether(choices, [])) return null;
    const ends = [...contents].map(([tag, { trail }]) => `${tag}: ${trail.slice(-20)}`);
    return `a group never had these last writes at once: ${ends.join('; ')}`;
  }

  #find(tag: string, { text }: Content): State[] {
    return this.#states.get(tag + text) ?? [];
  }
}

/** Whether one state of each list can be chosen so that those of a group overlap. */
function fitTogether([first, ...rest]: readonly State[][], chosen: readonly State[]): boolean {
  const overlaps = (a: State): boolean =>
    chosen.every((b) => a.group !== b.group || (a.from < b.to && b.from < a.to));
  return first?.some((state) => overlaps(state) && fitTogether(rest, [...chosen, state])) ?? true;
}
