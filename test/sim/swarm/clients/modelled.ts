/**
 * Commands of all families on keys that one client owns. Each reply must be that of a private dataset
 * without log, network or slots, to which the same commands are applied once and in order.
 */

import { asUnixMs } from '../../../../src/base/ids.ts';
import type { Prng } from '../../../../src/base/prng.ts';
import { ReplyWriter } from '../../../../src/resp/encoder.ts';
import { BalsaSide } from '../../../conformance/balsa-side.ts';
import { sameReply } from '../../../conformance/comparison.ts';
import { type Decoded, decode, shown as replyText } from '../../../conformance/decode.ts';
import type { Step } from '../../../conformance/generator.ts';
import { randomSteps } from '../../../conformance/sequence.ts';
import { stateCommands } from '../../../conformance/state.ts';
import { errorsIn } from '../checks/errors.ts';
import { newAdvances } from '../checks/lifetimes.ts';
import { Connection, type Result, shown, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { spreadPrefix } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { hasStandalonePort, isAboveFirstLevel, keepsAllKeys, levelOf } from '../settings.ts';
import {
  ANY_TAG,
  changesAtLevel4,
  changesAtLevel5,
  existsAt,
  inTransaction,
  isPlainCommand,
  perhapsInScript,
  shortLife,
  timeoutAt,
  unwrapped,
  withPrefix,
} from './commands.ts';
import { finalRead, repeat, someTags } from './pace.ts';

/** When simulations begin. The model's clock stands still there. */
const NOW = asUnixMs(1_700_000_000_000);
/** These see other clients' keys, or tell how a value is stored, which a move may change. */
const NOT_MODELLED =
  /^(dbsize|keys|scan|randomkey|flush\w+|swapdb|object|memory|dump|sort|pfdebug)/i;
/** Compared to a minute, which the clocks must allow, and the length of the run. */
const TELLS_TIME = /^(h?p?ttl|h?p?expiretime|xinfo|xpending|xreadgroup)/i;
const COMPARABLE_MS = 55_000;

/** A move between groups whose clocks differ keeps a key's TTL, and so shifts its deadline. */
const comparesDeadlines = ([name, ...rest]: Words): boolean =>
  /^h?p?expire(at)?$/i.test(name) && rest.some((word) => /^(gt|lt)$/i.test(word));

/** The keys of one client, from one unknown outcome to the next. */
class Owned {
  readonly prefix: string;
  readonly model = new BalsaSide(2, NOW);
  /** These may have run as well, or not. */
  doubtful: readonly Words[] | null = null;
  isAbandoned = false;

  readonly isCurrent: () => boolean;

  constructor({ keys }: Run, tag: string, number: number) {
    const { losses } = keys;
    const isSpread = tag === ANY_TAG;
    this.prefix = `${isSpread ? spreadPrefix(tag) : keys.prefix(tag)}own${number}:`;
    this.isCurrent = () => (isSpread ? keys.losses === losses : keys.isCurrent(this.prefix));
  }

  apply(words: Words): Decoded {
    return decode(this.model.send(words), 0).reply;
  }
}

const newOwned = (): Owned[] => [];

/** No model predicts random choices, or the ids that a stream takes from the clock. */
function isPredictable({ commands, free, valid }: Step): boolean {
  const usesClock = commands.some((words) => /^xadd$/i.test(words[0]) && words.includes('*'));
  return free === undefined && valid === undefined && !usesClock;
}

function decoded({ reply }: Result): Decoded {
  const writer = new ReplyWriter();
  writer.write(reply, 2);
  return decode(writer.buffer, 0).reply;
}

/** `asked`: without prefixes and scripts, as the comparison knows them. */
function agrees(run: Run, asked: readonly Words[], got: Decoded, expected: Decoded): boolean {
  const isFarFromModel =
    run.now > COMPARABLE_MS ||
    run.state(newAdvances).length > 0 ||
    run.conditions.held(['wrong-clock'], 0);
  const same = (words: Words, a: Decoded, b: Decoded): boolean =>
    sameReply(words, a, b) ||
    (isFarFromModel && (TELLS_TIME.test(words[0]) || comparesDeadlines(words)));
  if (asked.length === 1) return same(asked[0], got, expected);
  const [ours, theirs] = [got.items ?? [got], expected.items ?? [expected]];
  return ours.length === theirs.length && ours.every((one, i) => same(asked[i], one, theirs[i]));
}

/** Draws a command whose reply a model can predict. */
type Draw = (random: Prng) => Words;

class Owner {
  readonly #run: Run;
  readonly #random: Prng;
  readonly #tag: string;
  readonly #connection: Connection;
  #owned: Owned;
  readonly #draw: Draw | undefined;
  #steps: Words[] = [];

  constructor(run: Run, random: Prng, tag: string, draw?: Draw) {
    this.#draw = draw;
    this.#run = run;
    this.#random = random;
    this.#tag = tag;
    this.#owned = this.#newKeys();
    const greeting = (): Words[] => [['SELECT', String(this.#owned.model.db)]];
    this.#connection = new Connection(run, random, {
      greeting,
      client: 'modelled',
      ...(tag === ANY_TAG && { isStandalone: true }),
    });
  }

  #newKeys(): Owned {
    const all = this.#run.state(newOwned);
    const owned = new Owned(this.#run, this.#tag, all.length);
    all.push(owned);
    return owned;
  }

  /** The model has the newest feature level, which a cluster that is held back may reach at any time. */
  #next(): Words {
    for (;;) {
      const words = this.#any();
      const level = levelOf(this.#run.scenario);
      if ((level > 3 || !changesAtLevel4(words)) && (level > 4 || !changesAtLevel5(words)))
        return words;
    }
  }

  #any(): Words {
    if (this.#draw !== undefined) return this.#draw(this.#random);
    while (this.#steps.length === 0) {
      const has = (name: string): boolean =>
        isPlainCommand(name) &&
        existsAt(levelOf(this.#run.scenario), name) &&
        !NOT_MODELLED.test(name);
      const steps = randomSteps(this.#random, { steps: 200, comparable: true, newer: true, has });
      const fixed = steps.filter(isPredictable);
      this.#steps = unwrapped(fixed.flatMap(({ commands }) => commands)).reverse();
    }
    return this.#steps.pop() as Words;
  }

  async round(): Promise<void> {
    const random = this.#random;
    if (this.#owned.doubtful !== null || this.#owned.isAbandoned || !this.#owned.isCurrent()) {
      this.#owned = this.#newKeys();
      this.#connection.close();
    }
    const { prefix } = this.#owned;
    const asked = [this.#next()];
    // The model cannot block, and in a transaction nothing does.
    if (timeoutAt(asked[0]) >= 0 || random.chance(0.1)) asked.push(this.#next(), this.#next());
    const named = asked.map((words) => withPrefix(words, prefix));
    const commands = named.map((words) => perhapsInScript(random, words, prefix));
    const result = await this.#send(asked.length > 1 ? inTransaction(commands) : commands);
    if (result === null) return;
    const [expected] = (asked.length > 1 ? inTransaction(commands) : commands)
      .map((words) => this.#owned.apply(words))
      .slice(-1);
    this.#run.count('modelled replies');
    if (!agrees(this.#run, asked, decoded(result), expected)) {
      const replies = `${replyText(decoded(result))} instead of ${replyText(expected)}`;
      this.#run.fail('history', `${commands.map(shown).join(', ')}: ${replies.slice(0, 600)}`);
    }
    const life = shortLife(random, named[0]);
    if (life !== null && asked.length === 1) await this.#letExpire(life);
  }

  /** Null: they have not run, or nobody knows. */
  async #send(commands: readonly Words[]): Promise<Result | null> {
    const results = await this.#connection.send(commands);
    const last = results.at(-1) as Result;
    if (!this.#owned.isCurrent()) return null;
    if (last.kind === 'unknown') this.#owned.doubtful = commands;
    // A replica runs a transaction of scripts, and refuses each of their writes.
    const isDone =
      last.kind === 'done' && !errorsIn(last.reply).some((e) => e.startsWith('READONLY'));
    // Part of it may have run, so the model is of no more use.
    const isPartial =
      last.kind === 'done' && errorsIn(last.reply).some((e) => /^(OOM|NOREPLICAS)/.test(e));
    if (isPartial) this.#owned.isAbandoned = true;
    if (!isDone || isPartial) this.#connection.close();
    if (isPartial) return null;
    return isDone ? last : null;
  }

  /** The model has no time, so this waits until the key or field is gone, and deletes it there. */
  async #letExpire(life: Words): Promise<void> {
    const [, key, , , , field] = life;
    const removal = field === undefined ? ['DEL', key] : ['HDEL', key, field];
    const result = await this.#send([life]);
    if (this.#owned.doubtful !== null) this.#owned.doubtful = [removal];
    if (result === null) return;
    this.#owned.apply(removal);
    const probe = field === undefined ? ['EXISTS', key] : ['HEXISTS', key, field];
    for (let found = result.error === ''; found && this.#owned.isCurrent(); ) {
      await this.#run.sleep(this.#random.below(100));
      found = (await this.#connection.call(...probe)).value !== 0;
    }
  }
}

/** Null: the cluster holds what the model does. */
async function difference(run: Run, model: BalsaSide): Promise<string | null> {
  let db = '0';
  for (const words of stateCommands(model, false)) {
    const expected = decode(model.send(words), 0).reply;
    if (words[0] === 'SELECT') db = words[1];
    if (!words.some((word) => word.startsWith('{')) || NOT_MODELLED.test(words[0])) continue;
    const greeting = (): Words[] => [['SELECT', db]];
    const got = decoded(await finalRead(run, words, { greeting, client: 'modelled' }));
    if (!agrees(run, [words], got, expected))
      return `${shown(words)}: ${replyText(got)} instead of ${replyText(expected)}`.slice(0, 800);
  }
  return null;
}

export const modelled: Feature = {
  name: 'modelled',
  chance: 0.5,
  fits: (draft) => keepsAllKeys(draft) && isAboveFirstLevel(draft),
  run(run, random) {
    const owner = new Owner(run, random, someTags(random)[0]);
    return repeat(run, random, 40, () => owner.round());
  },
  async check(run) {
    for (const { isCurrent, model, doubtful, isAbandoned } of run.state(newOwned).splice(0)) {
      if (isAbandoned || !isCurrent()) continue;
      const { db } = model;
      let found = await difference(run, model);
      if (found !== null && doubtful !== null) {
        for (const words of [['SELECT', String(db)], ...doubtful]) model.send(words);
        found = await difference(run, model);
      }
      if (found !== null) run.fail('history', `at the end, ${found}`);
    }
  },
};

export const crossModelled: Feature = {
  ...modelled,
  name: 'cross-modelled',
  chance: 0.15,
  fits: (draft) => keepsAllKeys(draft) && hasStandalonePort(draft) && levelOf(draft) > 2,
  run(run, random) {
    const owner = new Owner(run, random, ANY_TAG);
    return repeat(run, random, 40, () => owner.round());
  },
};

/** The same two for a family of level 3 with its own generator. It adds RENAME, COPY and DEL. */
export function modelledFamily(name: string, draw: Draw): Feature[] {
  const mixed: Draw = (random) => {
    if (!random.chance(0.12)) return draw(random);
    const [key, other] = [draw(random)[1], draw(random)[1]];
    return pick(random, [
      ['DEL', key],
      ['RENAME', key, other],
      ['COPY', key, other, 'REPLACE'],
    ]);
  };
  const runWith =
    (tagOf: (random: Prng) => string): Feature['run'] =>
    (run, random) => {
      const owner = new Owner(run, random, tagOf(random), mixed);
      return repeat(run, random, 40, () => owner.round());
    };
  return [
    {
      ...modelled,
      name,
      chance: 0.2,
      fits: (draft) => keepsAllKeys(draft) && levelOf(draft) > 2,
      run: runWith((random) => someTags(random)[0]),
    },
    { ...crossModelled, name: `cross-${name}`, chance: 0.1, run: runWith(() => ANY_TAG) },
  ];
}
