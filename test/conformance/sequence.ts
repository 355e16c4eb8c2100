import type { Prng } from '../../src/base/prng.ts';
import { bitmapCommands } from './commands/bitmap.ts';
import {
  blockingListCommands,
  blockingSortedSetCommands,
  blockingStreamCommands,
} from './commands/blocking.ts';
import { geoCommands } from './commands/geo.ts';
import { hashCommands } from './commands/hash.ts';
import { hyperloglogCommands } from './commands/hyperloglog.ts';
import { keyCommands } from './commands/key.ts';
import { listCommands } from './commands/list.ts';
import {
  newerBitmapCommands,
  newerHashCommands,
  newerSortedSetCommands,
  newerStreamCommands,
  newerStringCommands,
} from './commands/newer.ts';
import { setCommands } from './commands/set.ts';
import { sortedSetCommands } from './commands/sorted-set.ts';
import { streamCommands } from './commands/stream.ts';
import { stringCommands } from './commands/string.ts';
import { transaction, transactionCommands } from './commands/transaction.ts';
import { Draw } from './draw.ts';
import { type Generator, isStep, type Step, type Words } from './generator.ts';
import { scripted } from './scripted.ts';
import { spoilt } from './spoil.ts';

/** Generators by family. The key family is in every sequence. */
const FAMILIES: Readonly<Record<string, readonly Generator[]>> = {
  string: [...stringCommands, ...newerStringCommands],
  bitmap: [...bitmapCommands, ...newerBitmapCommands],
  geo: geoCommands,
  hash: [...hashCommands, ...newerHashCommands],
  hyperloglog: hyperloglogCommands,
  list: [...listCommands, ...blockingListCommands],
  set: setCommands,
  'sorted-set': [...sortedSetCommands, ...blockingSortedSetCommands, ...newerSortedSetCommands],
  stream: [...streamCommands, ...blockingStreamCommands, ...newerStreamCommands],
};

export const generators: readonly Generator[] = [
  ...Object.values(FAMILIES).flat(),
  ...keyCommands,
  ...transactionCommands,
];

/** Probability that a command is made invalid on purpose. */
const SPOILT = 0.06;
/** Probability of a command on keys of any type. */
const ABOUT_KEYS = 0.2;

/** Probability that a script runs the command. */
const IN_SCRIPT = 0.25;

/** Probability of a transaction, and of a transaction command on its own. */
const IN_TRANSACTION = 0.02;
const ABOUT_TRANSACTIONS = 0.01;

export interface SequenceOptions {
  /** Number of steps, each of one or a few commands; default 300. */
  readonly steps?: number;
  /** Only commands on which Redis 7.0 and other servers agree exactly; default: all. */
  readonly comparable?: boolean;
  /** With `comparable`: also the commands that Redis 8 has and 7.0 lacks. */
  readonly newer?: boolean;
  /** Also draws the commands that only Valkey has. */
  readonly extra?: 'valkey';
  /** Whether to use a command, by its name (`object|encoding`); default: all. */
  readonly has?: (name: string) => boolean;
  /** Families to draw from; default: a random choice. */
  readonly families?: readonly string[];
}

/**
 * Commands on a few keys, drawn by `random`: valid and invalid, of all types, on small and large
 * collections. They need no more than a connection: databases 0 to 2 are selected, nothing blocks,
 * and times to live are in the past or far away unless `comparable` is off.
 */
export function randomSequence(random: Prng, options: SequenceOptions = {}): string[][] {
  return randomSteps(random, options).flatMap(({ commands }) =>
    commands.map((words) => [...words]),
  );
}

export function randomSteps(random: Prng, options: SequenceOptions = {}): Step[] {
  const { steps = 300, comparable = false, newer = false, has = () => true } = options;
  const draw = new Draw(random, comparable);
  const usable = ({ name, only }: Generator) =>
    has(name) &&
    (!comparable || only === undefined || only === options.extra || (newer && only === 'newer'));
  const names = options.families ?? someFamilies(draw);
  const chosen = names.flatMap((name) => weighted((FAMILIES[name] ?? []).filter(usable)));
  const aboutKeys = weighted(keyCommands.filter(usable));
  const aboutTransactions = weighted(transactionCommands.filter(usable));
  const one = (inside: boolean): Step => {
    const from = chosen.length === 0 || draw.chance(ABOUT_KEYS) ? aboutKeys : chosen;
    const generator = draw.pick(from);
    const made = makeStep(draw, generator);
    const step = has('eval') && draw.chance(IN_SCRIPT) ? scripted(draw, made, newer) : made;
    if (inside || generator.breaksWatch !== true) return step;
    return { ...step, commands: [['UNWATCH'], ...step.commands] };
  };
  const made: Step[] = [];
  while (made.length < steps) {
    const kind = has('multi') ? draw.random.float() : 1;
    if (kind < IN_TRANSACTION) {
      made.push(...transaction(draw, (inside) => alone(one(inside))).map(oneCommand));
    } else if (kind < IN_TRANSACTION + ABOUT_TRANSACTIONS) {
      made.push(makeStep(draw, draw.pick(aboutTransactions)));
    } else {
      made.push(one(false));
    }
  }
  return made;
}

/** Commands that belong together must not be separated. */
function alone({ commands }: Step): readonly Words[] {
  return commands.length === 1 ? commands : [];
}

function someFamilies(draw: Draw): string[] {
  const names = Object.keys(FAMILIES);
  if (draw.chance(0.15)) return names;
  return draw.several(draw.chance(0.5) ? 1 : 3, () => draw.pick(names));
}

function weighted(from: readonly Generator[]): Generator[] {
  return from.flatMap((generator) => new Array<Generator>(generator.weight ?? 1).fill(generator));
}

function makeStep(draw: Draw, generator: Generator): Step {
  const made = generator.make(draw);
  if (isStep(made)) return made;
  const { spoil } = generator;
  if (spoil === 'nothing' || !draw.chance(SPOILT)) return oneCommand(made);
  return oneCommand(spoilt(draw, made, spoil ?? 'words'));
}

function oneCommand(words: Words): Step {
  return { commands: [words] };
}
