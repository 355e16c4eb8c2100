import type { Prng } from '../../../../src/base/prng.ts';
import { SimArchive } from '../../disaster/sim-archive.ts';
import { filesOf } from '../../disks/repair/harm.ts';
import type { SimMachine } from '../../machine/sim-machine.ts';
import { between } from '../random.ts';
import { type Contents, readContents } from './contents.ts';
import { awaitEqual, CATCH_UP, holds, judgeComplete, judgeHalt, judgeState } from './oracle.ts';
import type { Copy, Source, Write } from './source.ts';

const NAME = 'the archive';
const LOSS = /has lost writes/;
/** How many times of each folder are restored. */
const RESTORES = 20;
/** Milliseconds by which two clocks that are right may differ. */
const SKEW = 110;

/** `balsa-admin follow --archive`, with its operator. Its files only grow, so they are judged at the end. */
export class Archive implements Copy {
  readonly source: Source;
  readonly machines: readonly string[];
  readonly #machine: SimMachine;
  readonly #random: Prng;
  /** One for each folder. Only the last one runs. */
  readonly #tools: SimArchive[] = [];
  #isStarted = false;

  constructor(source: Source, random: Prng) {
    this.source = source;
    this.#random = random;
    this.#machine = source.run.newMachine('archive');
    this.machines = [this.#machine.name];
    this.#addFolder();
    source.run.tasks.watch(this.#machine);
    source.copies.push(this);
  }

  get isFollowing(): boolean {
    return this.#tool.failure === null && this.#tool.bases.length > 0;
  }

  hasStored(write: Write): boolean {
    const { disk } = this.#machine;
    const isLogged = (path: string): boolean =>
      path.endsWith('.aof') && disk.contents(path).includes(`\n${write.id} \r`);
    if (filesOf(disk).some(isLogged)) return true;
    return this.#tools.some((tool) =>
      tool.bases.some(({ time }) => holds(readContents(tool.restored(time)), write)),
    );
  }

  async work(): Promise<void> {
    const { run } = this.source;
    await run.sleep(between(this.#random, 0, 2000));
    for (; !run.isEnding; await run.sleep(1000)) this.#tend();
  }

  /** The tool is killed, and started again. */
  restart(): boolean {
    const address = this.source.address(this.#random);
    if (address === undefined) return false;
    this.#judgeEnd();
    this.#tool.kill();
    this.#tool.start(address, { password: this.source.password });
    this.#isStarted = true;
    return true;
  }

  async check(): Promise<void> {
    const { run } = this.source;
    let restartsAt = run.now + CATCH_UP / 3;
    const read = () => (this.#tool.bases.length === 0 ? [] : [this.#tool.restored()]);
    for (const tool of this.#tools) this.#judgeTimes(tool);
    const warning = this.#tools.flatMap(({ lines }) => lines).find((line) => LOSS.test(line));
    if (warning !== undefined) judgeHalt(this.source, NAME, null, warning);
    await awaitEqual(this.source, NAME, read, async () => {
      this.#tend();
      // All the addresses that it knows may be gone, or another cluster's.
      if (run.now >= restartsAt && this.restart()) restartsAt = run.now + CATCH_UP / 3;
      return this.#tool.lines.at(-1);
    });
  }

  get #tool(): SimArchive {
    return this.#tools.at(-1);
  }

  #addFolder(): void {
    this.#tools.push(new SimArchive(this.#machine, `archive${this.#tools.length + 1}`));
  }

  #tend(): void {
    if (!this.#isStarted || this.#tool.failure !== null) this.restart();
  }

  #judgeEnd(): void {
    const { source } = this;
    const { failure, bases, lines } = this.#tool;
    if (failure !== null) source.run.say(`${NAME} has ended: ${failure.message}`);
    if (failure !== null && !failure.message.startsWith('cannot follow'))
      source.run.fail('exit', `${NAME} has ended: ${failure.stack}`);
    // It warns of each address that has another cluster, and goes on while one may still be the source's.
    if (![...lines, failure?.message].some((line) => line?.includes('another folder'))) return;
    const had = bases.length === 0 ? null : readContents(this.#tool.restored());
    source.update();
    // A source that has lost nothing must be found again, and continued in the same folder.
    if (source.lostAt >= source.ageOf(had)) this.#addFolder();
  }

  #judgeTimes(tool: SimArchive): void {
    const { source } = this;
    if (tool.bases.length === 0) return;
    const wall = source.run.clientMachine.world.clock.wall();
    const [first, last] = [tool.bases[0].time, wall / 1000];
    const stride = Math.max(1, Math.ceil((last - first) / RESTORES));
    for (let until = first; until < last; until += stride) {
      const { keyspace, caveat } = tool.restore(until);
      const contents: Contents = readContents(keyspace);
      judgeState(source, NAME, contents);
      const end = source.run.now - wall + 1000 * (until + 1);
      if (caveat === null && source.tellsTime)
        judgeComplete(source, `${NAME} with --until`, contents, end - SKEW);
    }
    judgeState(source, NAME, readContents(tool.restored()));
  }
}
