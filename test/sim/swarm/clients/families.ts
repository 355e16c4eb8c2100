/**
 * Commands of all families, with TTLs that pass, from clients that race on few keys. Their replies cannot be
 * predicted. They must end no node, and leave all members with the same data, which can move.
 */
import type { Prng } from '../../../../src/base/prng.ts';
import { randomSequence } from '../../../conformance/sequence.ts';
import { Connection, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { spreadPrefix } from '../keys.ts';
import { between, pick } from '../random.ts';
import { hasStandalonePort } from '../settings.ts';
import {
  ANY_TAG,
  inTransaction,
  isPlainCommand,
  perhapsInScript,
  shortLife,
  unwrapped,
  withPrefix,
} from './commands.ts';
import { SCRIPTS } from './family-scripts.ts';
import { repeat, someTags } from './pace.ts';

/** These clients flush databases, so they have their own, from this one on. */
const FIRST_DATABASE = 3;
const STEPS = 200;
const greeting = (): Words[] => [['SELECT', String(FIRST_DATABASE)]];

function inOwnDatabases(words: Words): Words {
  const [name] = words;
  if (/^flushall$/i.test(name)) return ['FLUSHDB', ...words.slice(1)];
  if (!/^(select|swapdb)$/i.test(name)) return words;
  return words.map((word, i) => (i > 0 ? String(FIRST_DATABASE + (word.length % 2)) : word));
}

/** Returns a function that draws the next few commands. */
export function commandSource(random: Prng, has = isPlainCommand): (prefix: string) => Words[] {
  let waiting: Words[] = [];
  const next = (prefix: string): Words[] => {
    if (waiting.length === 0)
      waiting = unwrapped(randomSequence(random, { steps: STEPS, has })).reverse();
    const words = withPrefix(inOwnDatabases(waiting.pop() as Words), prefix);
    const life = shortLife(random, words);
    return [perhapsInScript(random, words, prefix), ...(life === null ? [] : [life])];
  };
  return (prefix) => {
    const commands = Array.from({ length: between(random, 1, 5) }, () => next(prefix)).flat();
    return random.chance(0.1) ? inTransaction(commands) : commands;
  };
}

export const families: Feature = {
  name: 'families',
  chance: 0.5,
  weight: 2,
  run(run, random) {
    const connection = new Connection(run, random, { greeting, client: 'random' });
    const [tag] = someTags(random);
    const draw = commandSource(random);
    return repeat(run, random, 80, async () => {
      const prefix = run.keys.prefix(tag);
      const script = random.chance(0.03) ? [['EVAL', pick(random, SCRIPTS), '1', prefix]] : [];
      const results = await connection.send([...draw(prefix), ...script]);
      run.count('commands of all families', results.filter(({ kind }) => kind === 'done').length);
    });
  },
};

export const crossFamilies: Feature = {
  name: 'cross-families',
  chance: 0.15,
  weight: 2,
  fits: hasStandalonePort,
  run(run, random) {
    const options = { greeting, client: 'random', isStandalone: true } as const;
    const connection = new Connection(run, random, options);
    const draw = commandSource(random);
    return repeat(run, random, 120, () => connection.send(draw(spreadPrefix(ANY_TAG))));
  },
};
