/** Pipelines of reads, and of writes that each append a unique token. `checks/journals.ts` judges them. */
import type { Prng } from '../../../../src/base/prng.ts';
import { isWrite, Journals, type Pipeline, type Read, type Write } from '../checks/journals.ts';
import { Connection, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import type { Applied } from '../invariants/transactions.ts';
import { TAGS } from '../keys.ts';
import { between, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { hasStandalonePort, keepsLastingKeys, levelOf } from '../settings.ts';
import { finalRead, repeat } from './pace.ts';

/** The most commands of a pipeline. A mix that raises the least number raises this one as much. */
const MAX_PIPELINE = 12;
/** Each pipeline has one of these shares of reads. */
const READS = [0, 0, 0.3, 0.5, 1];
/** And one of these shares of its writes, and of its reads of several keys, are scripts. */
const SCRIPTS = [0, 0, 0, 0.5, 1];
const LOANS = [0, 0, 0.3];
/** A node cannot tell that it uses no other key, so the standalone port sends it in chains. */
const SCRIPT = "return redis.call('APPEND', KEYS[#KEYS], ARGV[1])";
/** One group lends its key to the other, and gets the new value with the commit. */
const LOAN_SCRIPT = `redis.call('INCR', KEYS[1]) ${SCRIPT}`;
/** To run this script, a node copies the keys of other groups, and takes shared locks there. */
const READ_SCRIPT = "return redis.call('MGET', unpack(KEYS))";
/** A leader refuses this write without an entry, so no log can tell its node the outcome. */
export const MISTYPED = 'mistyped';
/** The end of a write in a log entry. A move carries tokens too, but not as commands. */
const APPENDS = /\r\n\S+journal\r\n\$\d+\r\n(\d+);/g;

interface Mix {
  /** About this share of the commands are reads, and this share are scripts. */
  readonly reads?: number;
  readonly scripts?: number;
  readonly tags?: readonly string[];
  /** The least number of commands. */
  readonly least?: number;
  /** About this share of the writes are scripts with a second key, for which groups lend keys. */
  readonly loans?: number;
}

const newJournals = (): Journals => new Journals();

function noteOrder(run: Run, { changes, text }: Applied): void {
  if (!changes.some(({ key }) => key.endsWith('journal'))) return;
  for (const [, token] of text().matchAll(APPENDS)) run.state(newJournals).ran(Number(token));
}

function wordsOf(command: Write | Read, asScript: boolean): Words {
  if (!isWrite(command)) {
    const { keys } = command;
    if (keys.length === 1) return ['GET', ...keys];
    return [...(asScript ? ['EVAL_RO', READ_SCRIPT, `${keys.length}`] : ['MGET']), ...keys];
  }
  const { key, token, beside } = command;
  if (beside !== undefined) return ['EVAL', LOAN_SCRIPT, '2', beside, key, `${token};`];
  return [...(asScript ? ['EVAL', SCRIPT, '1'] : ['APPEND']), key, `${token};`];
}

export class JournalClient {
  readonly connection: Connection;
  readonly #run: Run;
  readonly #random: Prng;
  /** Whether a command may have keys of several slots. */
  readonly #crossesSlots: boolean;

  /** With a `node`, it uses the standalone port there if there is one. */
  constructor(run: Run, random: Prng, node?: Node) {
    const { scenario } = run;
    const isStandalone = hasStandalonePort(scenario) && (node !== undefined || random.chance(0.8));
    this.connection = new Connection(run, random, { node, isStandalone, shunsStrangers: true });
    this.#run = run;
    this.#random = random;
    this.#crossesSlots = isStandalone && levelOf(scenario) > 2;
  }

  /** Sends one pipeline. What the mix leaves open is drawn. */
  async send(mix: Mix = {}): Promise<void> {
    const random = this.#random;
    const {
      reads = pick(random, READS),
      scripts = pick(random, SCRIPTS),
      tags = TAGS,
      least = 1,
      loans = scripts > 0 ? pick(random, LOANS) : 0,
    } = mix;
    const { pipelines, writes } = this.#run.state(newJournals);
    const pipeline: Pipeline = { commands: [], applied: 0, losses: this.#run.keys.losses };
    const { commands } = pipeline;
    for (let left = between(random, least, least + MAX_PIPELINE - 1); left > 0; left--) {
      if (random.chance(reads)) commands.push(this.#anyRead(tags));
      else {
        const beside =
          this.#crossesSlots && random.chance(loans) ? this.#anyKey(TAGS, 'beside') : undefined;
        const write = { token: writes.size + 1, key: this.#anyKey(tags), beside, pipeline };
        writes.set(write.token, write);
        commands.push(write);
      }
    }
    pipelines.push(pipeline);
    const words = commands.map((command) => wordsOf(command, random.chance(scripts)));
    const place = random.chance(0.2) ? random.below(words.length) : undefined;
    if (place !== undefined) words.splice(place, 0, ['INCRBY', this.#anyKey(tags), MISTYPED]);
    const results = (await this.connection.send(words)).filter((_, i) => i !== place);
    for (const [i, command] of commands.entries()) command.result = results[i];
  }

  /** Reads all journals in one script. */
  async audit(): Promise<void> {
    const read: Read = { keys: TAGS.map((tag) => this.#anyKey([tag])) };
    const { losses } = this.#run.keys;
    this.#run.state(newJournals).pipelines.push({ commands: [read], applied: 0, losses });
    [read.result] = await this.connection.send([wordsOf(read, true)]);
  }

  #anyKey(tags: readonly string[], name = 'journal'): string {
    return `${this.#run.keys.prefix(pick(this.#random, tags))}${name}`;
  }

  #anyRead(tags: readonly string[]): Read {
    const length = this.#crossesSlots && this.#random.chance(0.3) ? 3 : 1;
    return { keys: Array.from({ length }, () => this.#anyKey(tags)) };
  }
}

export const journals: Feature = {
  name: 'journals',
  chance: 0.8,
  weight: 2,
  fits: keepsLastingKeys,
  prepare(run) {
    if (!run.entryReaders.includes(noteOrder)) run.entryReaders.push(noteOrder);
  },
  run(run, random) {
    const client = new JournalClient(run, random);
    return repeat(run, random, 300, () => client.send());
  },
  async check(run) {
    const all = run.state(newJournals);
    if (run.fleet.hasLostData) all.losses = run.keys.losses;
    for (const key of new Set([...all.writes.values()].map((write) => write.key))) {
      if (!run.keys.isCurrent(key)) continue;
      const { value } = await finalRead(run, ['GET', key]);
      const [fault] = [...all.faultsOf(key, value), ...all.faultsOfReads(key)];
      if (fault !== undefined) run.fail('history', fault);
    }
  },
};
