import type { Prng } from '../../../../src/base/prng.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';
import { type Contents, DATABASE } from './contents.ts';
import { MissingKeys } from './missing-keys.ts';
import { holds, judgeComplete, judgeState } from './oracle.ts';
import { RedisSource } from './redis-source.ts';
import type { Copy, Write } from './source.ts';
import { Watch } from './watch.ts';

const NAME = 'the follower';
/** The cluster may be a source at the same time, so these keys need a database of their own. */
const OWN_DATABASE = DATABASE - 1;

const newFollowers = () => ({ watch: null as Watch | null, all: new Set<Follower>() });

/** A group of the cluster under test that follows a Redis, as in a migration. */
export class Follower implements Copy {
  readonly source: RedisSource;
  readonly #group: Group;
  readonly #watch: Watch;
  readonly #missing: MissingKeys | null;
  /** What the group had when it last followed this source. */
  #contents: Contents | null = null;

  /** It must be called before the cluster's servers exist. */
  static prepare(run: Run): void {
    const state = run.state(newFollowers);
    const look = (): void => {
      for (const follower of state.all) follower.#look();
    };
    state.watch = new Watch(run, look, OWN_DATABASE);
  }

  /** The source has only keys with this tag. With `skips`, some are of a type that balsa lacks. */
  constructor(run: Run, random: Prng, group: Group, tag: string, skips = false) {
    const missing = skips ? new MissingKeys(random, tag) : null;
    this.#missing = missing;
    const { watch, all } = run.state(newFollowers);
    this.source = new RedisSource(run, random, { db: OWN_DATABASE, tags: [tag], missing });
    this.source.copies.push(this);
    this.#group = group;
    this.#watch = watch;
    all.add(this);
  }

  get machines(): string[] {
    return this.#group.nodes.map(({ name }) => name);
  }

  get isFollowing(): boolean {
    const { phase, follows, isLoading } = this.#watch.of(this.#group) ?? {};
    return phase === 'following' && !isLoading && follows.host === this.source.address().host;
  }

  hasStored(write: Write): boolean {
    this.#watch.update();
    return this.#contents !== null && holds(this.#contents, write);
  }

  /** The group has answered OK to a promotion that was sent at `start`. */
  judgePromotion(start: number): void {
    this.#watch.update();
    this.source.run.count('cut-overs compared');
    judgeComplete(this.source, 'the promoted follower', this.#contents ?? new Map(), start);
  }

  #look(): void {
    if (!this.isFollowing) return;
    const { contents, follows, skipped } = this.#watch.of(this.#group);
    const expected = this.#missing?.namesAt(follows.position.offset) ?? '';
    if (skipped !== '') this.source.run.count('lists of skipped keys compared');
    if (skipped !== expected)
      this.source.run.fail('history', `${NAME} has skipped "${skipped}", and not "${expected}"`);
    if (contents === this.#contents) return;
    this.#contents = contents;
    judgeState(this.source, NAME, contents);
  }
}
