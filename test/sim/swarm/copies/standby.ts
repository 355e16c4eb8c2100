import type { Prng } from '../../../../src/base/prng.ts';
import type { Address } from '../../../../src/world/world.ts';
import type { Result } from '../connection.ts';
import type { Group, Node } from '../fleet.ts';
import { anyScale, between, pick } from '../random.ts';
import { type Contents, DATABASE, idsIn, united } from './contents.ts';
import { awaitEqual, CATCH_UP, judgeComplete, judgeHalt, judgeKept, judgeState } from './oracle.ts';
import { Site } from './site.ts';
import type { Copy, Source, Write } from './source.ts';
import { type View, Watch } from './watch.ts';

const NAME = 'the standby';
const SHAPES: readonly (readonly number[])[] = [
  [1],
  [1],
  [3],
  [1, 1],
  [1, 1],
  [1, 1],
  [3, 1],
  [1, 3],
];
/** How often an operator repeats a promotion that is refused. */
const TRIES = 25;

/** A site that follows a source, with its operator. It is judged after every entry. */
export class Standby implements Copy {
  readonly source: Source;
  readonly site: Site;
  readonly watch: Watch;
  readonly #random: Prng;
  /** Each group's contents when it last followed. */
  readonly #followed: Map<Group, Contents> = new Map();
  /** Each as a tag followed by the id. */
  readonly #stored: Set<string> = new Set();
  #storedAtOrder = 0;
  /** By group: the index of its latest entry, if a batch was prepared then. */
  readonly #preparedAt: Map<Group, number> = new Map();
  /** When a rollback has last taken a prepared batch, which another group may have committed. */
  #lostBatchAt = 0;
  /** What was last judged, and the REPLICAOF under which it came. */
  #last: { contents: Contents; text: string; order: string } | null = null;
  /** The groups when it was last judged. */
  #groups = '';
  /** When it last lost data of its own. */
  #harmedAt = Number.NEGATIVE_INFINITY;
  #halts: Set<string> = new Set();
  #address: Address | undefined;
  #isInUse = false;

  constructor(source: Source, random: Prng) {
    const login = source.password === undefined ? {} : { masterauth: source.password };
    this.source = source;
    this.#random = random;
    this.site = new Site(source.run, random, 'standby', pick(random, SHAPES), login);
    this.watch = new Watch(this.site.run, (groups) => this.#look(groups));
    source.copies.push(this);
  }

  get machines(): string[] {
    return this.site.run.fleet.nodes.map(({ name }) => name);
  }

  /** Whether all its groups follow, and no operator is at work. */
  get isFollowing(): boolean {
    this.watch.update();
    return !this.#isInUse && this.#views.every((view) => view?.phase === 'following');
  }

  /** A batch is stored once one group has committed it, because the others have prepared it. */
  hasStored({ id, tags, start }: Write): boolean {
    this.watch.update();
    if (start < this.#lostBatchAt) return true;
    const isStored = (tag: string): boolean => this.#stored.has(tag + id);
    const { groups, lostGroups } = this.site.run.fleet;
    const views = [...groups, ...lostGroups].map((group) => this.watch.of(group));
    return (
      tags.some(isStored) || views.some((view) => view?.isLocked && view.phase === 'following')
    );
  }

  async work(): Promise<void> {
    const { run } = this.source;
    await Promise.all([this.site.open(), run.sleep(between(this.#random, 0, 2000))]);
    for (; !run.isEnding; await run.sleep(anyScale(this.#random, 300, 3000))) await this.#tend();
  }

  async check(): Promise<void> {
    const { fleet, now: start } = this.site.run;
    let movesAt = start + CATCH_UP / 3;
    const read = () => fleet.groups.flatMap(({ leader }) => leader?.replica.keyspace ?? []);
    await awaitEqual(this.source, NAME, read, async () => {
      await this.#tend();
      // All the addresses that it knows may be gone, or another cluster's.
      if (this.site.run.now > movesAt) {
        movesAt = this.site.run.now + CATCH_UP / 6;
        await this.#point(true);
      }
      return JSON.stringify(
        fleet.groups.map(({ leader }) => leader?.server.status.read().replication),
      );
    });
    this.watch.update();
  }

  /** Promotes it without FORCE while the source goes on. With a `node`, all tries go to that one. */
  async promote(random: Prng, node?: Node): Promise<boolean> {
    const { run } = this.source;
    let isInDoubt = false;
    let result: Result | undefined;
    this.#isInUse = true;
    for (let tries = 0; tries < TRIES && !run.isCalming; tries++) {
      result = await (node
        ? this.site.ask(random, node, true, ['REPLICAOF', 'NO', 'ONE'])
        : this.#order(random, true, ['NO', 'ONE']));
      if (result?.error === '' || /halted|no whole copy/.test(result?.error)) break;
      // That attempt may have ended following, without all writes.
      isInDoubt ||= result?.kind === 'unknown';
      await run.sleep(anyScale(random, 1, 200));
    }
    const isPromoted = result?.error === '';
    if (isPromoted) this.#judgePromotion(result, isInDoubt);
    this.#isInUse = false;
    return isPromoted;
  }

  get #views(): (View | undefined)[] {
    return this.site.run.fleet.groups.map((group) => this.watch.of(group));
  }

  #judgePromotion({ value, start }: Result, isInDoubt: boolean): void {
    const { source } = this;
    this.watch.update();
    source.run.count('promotions judged');
    const { groups } = this.site.run.fleet;
    const contents = united(groups.map((group) => this.#followed.get(group) ?? new Map()));
    if (contents === null || String(value).includes('before its data had arrived')) return;
    judgeState(source, 'the promoted standby', contents);
    // After a new REPLICAOF, a standby knows its source only by the address (docs/standby.md).
    const hasOtherSource =
      this.#stored.size === this.#storedAtOrder && source.isStrangerAt(this.#address);
    if (value === 'OK' && !isInDoubt && !hasOtherSource)
      judgeComplete(source, 'the promoted standby', contents, start);
  }

  /** Repairs the site, and sends REPLICAOF if that is what its state asks for. */
  async #tend(): Promise<void> {
    await this.site.repair();
    this.watch.update();
    if (this.#views.some((view) => !view?.phase || view.phase === 'halted')) await this.#point();
  }

  async #point(isMoved = false): Promise<void> {
    if (this.#isInUse) return;
    this.#isInUse = true;
    const phases = this.#views.map((view) => view?.phase);
    // A standby that follows nothing takes any cluster that it is told to.
    const isMistake = phases.includes(null) && this.source.isStrangerAt(this.#address);
    const isKnown = !phases.includes('halted') && !isMoved && !isMistake;
    this.#address = (isKnown && this.#address) || this.source.address(this.#random);
    const { host, port } = this.#address ?? {};
    const result =
      host && (await this.#order(this.#random, !this.source.isRedis, [host, `${port}`]));
    if (result?.value === 'OK') this.#storedAtOrder = this.#stored.size;
    this.#isInUse = false;
  }

  /** Sends REPLICAOF to any standalone port, or to a leader's main port where that will do. */
  async #order(random: Prng, mayUseMain: boolean, words: string[]): Promise<Result | undefined> {
    const { groups, nodes } = this.site.run.fleet;
    const isStandalone = random.chance(0.6) || (groups.length > 1 && !mayUseMain);
    const members = nodes.filter(({ group }) => groups.includes(group));
    const node = isStandalone ? pick(random, members) : pick(random, groups)?.leader;
    return node && this.site.ask(random, node, isStandalone, ['REPLICAOF', ...words]);
  }

  #look(changed: readonly Group[]): void {
    for (const group of changed) {
      const { phase, contents, isLoading, isLocked, index } = this.watch.of(group);
      if (index < (this.#preparedAt.get(group) ?? 0)) this.#lostBatchAt = this.site.run.now;
      this.#preparedAt.set(group, isLocked ? index : 0);
      if (phase === null) continue;
      this.#followed.set(group, contents);
      if (!isLoading) this.#noteStored(contents);
    }
    this.#noteHarm();
    const views = this.#views;
    if (views.includes(undefined)) return;
    this.#judgeHalts(views);
    if (views.some(({ phase }) => phase === null) && this.#last !== null) this.#last.order = '';
    if (views.some(({ isLocked, isLoading, phase }) => isLocked || isLoading || !phase)) return;
    const contents = united(views.map((view) => view.contents));
    if (contents !== null) this.#judge(views, contents);
  }

  #noteStored(contents: Contents): void {
    for (const [tag, content] of contents)
      for (const id of idsIn(content).reverse()) {
        if (this.#stored.has(tag + id)) break;
        this.#stored.add(tag + id);
      }
  }

  #noteHarm(): void {
    const { fleet, now } = this.site.run;
    // A restored group shows its id only once it has applied its slot map.
    const groups = fleet.groups.map(({ id, clusterId }) => id + clusterId).join();
    if (groups !== this.#groups && this.site.isReady && this.#groups !== '') {
      this.#harmedAt = now;
      // A restored or recovered group keeps the id of the lost one.
      if (fleet.groups.some(({ id, clusterId }) => id !== clusterId)) this.site.rewoundAt = now;
    }
    if (this.site.isReady) this.#groups = groups;
    this.#harmedAt = Math.max(this.#harmedAt, this.site.rewoundAt);
    if (this.#harmedAt === now && this.#last !== null) this.#last.order = '';
  }

  #judgeHalts(views: readonly View[]): void {
    const { source } = this;
    const halts = new Set(views.flatMap(({ follows }) => follows?.halt ?? []));
    const had = this.#last?.contents ?? null;
    for (const why of halts) {
      if (this.#halts.has(why) || this.#harmedAt >= source.ageOf(had)) continue;
      // It cannot tell a stranger at a source's address from a source that has lost its files.
      if (why.includes('as another cluster') && source.hasStranger) continue;
      const isAtLimit = source.run.reached.lentBytesOfCopy([DATABASE - 1, DATABASE]);
      if (!(isAtLimit && why.includes('too large to copy'))) judgeHalt(source, NAME, had, why);
    }
    this.#halts = halts;
  }

  #judge(views: readonly View[], contents: Contents): void {
    const { source } = this;
    const order = `${Math.max(...views.map(({ follows }) => follows.generation))}`;
    const last = this.#last?.order === order ? this.#last : null;
    // What it had under this REPLICAOF it must keep, also when it halts.
    if (last === null && views.some(({ phase }) => phase !== 'following')) return;
    // A group on older files cannot know that before the next batch, which must not be applied to them.
    if (views.length > 1 && source.ageOf(contents) <= this.site.rewoundAt) return;
    const text = [...contents.values()].map((content) => content.text).join();
    if (text === last?.text) return;
    judgeState(source, NAME, contents);
    if (last !== null) judgeKept(source, NAME, last.contents, contents);
    this.#last = { contents, text, order };
  }
}
