import { createContext, runInContext } from 'node:vm';
import { asUnixMs } from '../../src/base/ids.ts';
import { BalsaSide } from './balsa-side.ts';
import { sameReply } from './comparison.ts';
import { type Decoded, decode, simplified } from './decode.ts';
import type { Step, Words } from './generator.ts';
import { KNOWN_DIFFERENCES, type KnownDifference, knownDifference } from './known-differences.ts';
import { REDIS_8_DIFFERENCES } from './redis-8-differences.ts';
import type { RedisSide } from './redis-side.ts';
import { commandIn } from './scripted.ts';
import { problemInside } from './self-check.ts';
import { problemOfDump, stateCommands } from './state.ts';

/** What was found wrong with a sequence. */
export interface Finding {
  readonly words: Words;
  /** For display. */
  readonly ours: Decoded | string;
  readonly theirs: Decoded | string;
  /** Found when comparing the whole state after the sequence. */
  readonly inState: boolean;
}

/** One sequence, run by balsa, for comparison with Redis. */
export interface Trial {
  readonly steps: readonly Step[];
  /** Commands for Redis to run. */
  readonly commands: readonly Words[];
  /** Replies to the commands after the first {@link skipped}. */
  readonly replies: readonly Buffer[];
  readonly skipped: number;
  /** Number of commands before those that read the state. */
  readonly stateAt: number;
  /** A fault found in balsa without the comparison. */
  readonly problem: Finding | undefined;
  /** Its state after the last command. */
  readonly balsa: BalsaSide;
  /** What may differ from this version of Redis. */
  readonly known: readonly KnownDifference[];
}

export interface Mode {
  readonly protocol: 2 | 3;
  /** Whether values are transferred by DUMP and RESTORE, in both directions. */
  readonly dumps: boolean;
  /** Whether the other side is Redis 8. */
  readonly newer: boolean;
}

/** A sequence that takes longer counts as hanging. */
const TIMEOUT_MS = 8_000;
/** Code run from here can be interrupted, even when it hangs. */
const interruptible = createContext({ run: () => {} }) as { run: () => void };

/** Resets the connection and empties the dataset. */
function preamble(protocol: 2 | 3): Words[] {
  const hello: Words[] = protocol === 3 ? [['HELLO', '3']] : [];
  return [['RESET'], ...hello, ['FLUSHALL']];
}

/** Lets balsa run a sequence, and reads the state afterwards. */
export function runOurs(steps: readonly Step[], { protocol, dumps, newer }: Mode): Trial {
  const balsa = new BalsaSide(protocol, asUnixMs(Date.now()));
  const replies: Buffer[] = [];
  const commands: Words[] = preamble(protocol);
  const before = commands.length;
  let current: Words = [];
  let problem: Finding | undefined;
  const send = (words: Words): void => {
    current = words;
    commands.push(words);
    replies.push(balsa.send(words));
  };
  const run = (): void => {
    for (const step of steps) {
      const first = replies.length;
      step.commands.forEach(send);
      problem ??= invalid(step, replies.slice(first), 'ours');
    }
    stateCommands(balsa, dumps, newer).forEach(send);
    problem ??= problemInside(balsa);
  };
  try {
    interruptible.run = run;
    runInContext('run()', interruptible, { timeout: TIMEOUT_MS });
  } catch (error) {
    const ours = error instanceof Error ? (error.stack ?? error.message) : String(error);
    problem = { words: current, ours, theirs: '', inState: false };
  }
  const stateAt = before + steps.reduce((sum, step) => sum + step.commands.length, 0);
  const known = newer ? REDIS_8_DIFFERENCES : KNOWN_DIFFERENCES;
  return { steps, commands, replies, skipped: before, stateAt, problem, balsa, known };
}

function invalid(step: Step, replies: readonly Buffer[], whose: string): Finding | undefined {
  if (step.valid === undefined) return undefined;
  const decoded = replies.map((bytes) => decode(bytes, 0).reply);
  if (step.valid(decoded.map(simplified))) return undefined;
  const words = step.commands[0] ?? [];
  const ours = `${whose} make no sense: ${JSON.stringify(decoded.map(simplified))}`;
  return { words, ours, theirs: JSON.stringify(step.commands), inState: false };
}

/** The first difference, if any, between balsa's replies and Redis's. */
export function compare(trial: Trial, theirs: Buffer, start: number): Compared {
  let at = start;
  let finding: Finding | undefined = trial.problem;
  const { skipped } = trial;
  const free = freeReplies(trial);
  let queued: Words[] = [];
  let db = 0;
  let isApart = false;
  const isKnown: KnownDifference['explains'] = (words, mine, reply) => {
    const known = knownDifference(words, mine, reply, trial.known);
    isApart ||= known?.changesData === true;
    return isApart || known !== undefined;
  };
  for (const [i, words] of trial.commands.entries()) {
    const begun = at;
    const ours = i >= skipped ? trial.replies[i - skipped] : undefined;
    if (ours?.equals(QUEUED)) queued.push(words);
    if (ours !== undefined && startsWith(theirs, at, ours)) {
      at += ours.length;
    } else {
      const { reply, next } = decode(theirs, at);
      at = next;
      if (finding !== undefined || ours === undefined || free.has(i - skipped)) continue;
      const mine = decode(ours, 0).reply;
      if (!agree(isKnown, words, queued, mine, reply)) {
        finding = { words, ours: mine, theirs: reply, inState: i >= trial.stateAt };
      }
    }
    if (i >= trial.stateAt && finding === undefined && !isApart) {
      if (words[0] === 'SELECT') db = Number(words[1]);
      if (words[0] === 'DUMP')
        finding = carriedOver(trial.balsa, db, words, theirs.subarray(begun));
    }
    if (queued.length > 0 && ENDS.includes(words[0] ?? '')) queued = [];
  }
  return { finding, next: at };
}

/** Restores Redis's dumps here. */
function carriedOver(
  balsa: BalsaSide,
  db: number,
  words: Words,
  reply: Buffer,
): Finding | undefined {
  const payload = decode(reply, 0).reply.text;
  if (payload === undefined) return undefined;
  const ours = problemOfDump(balsa, { db, key: words[1] ?? '', payload });
  const theirs = Buffer.from(payload, 'latin1').toString('hex');
  return ours === undefined ? undefined : { words, ours, theirs, inState: true };
}

const QUEUED = Buffer.from('+QUEUED\r\n', 'latin1');
const ENDS: readonly string[] = ['EXEC', 'DISCARD'];

/** No reply is a prefix of another. */
function startsWith(theirs: Buffer, at: number, ours: Buffer): boolean {
  const end = at + ours.length;
  return end <= theirs.length && theirs.compare(ours, 0, ours.length, at, end) === 0;
}

/** Indices of replies that are not compared. */
function freeReplies({ steps }: Trial): ReadonlySet<number> {
  const free = new Set<number>();
  let first = 0;
  for (const step of steps) {
    for (const i of step.free ?? []) free.add(first + i);
    first += step.commands.length;
  }
  return free;
}

/** EXEC's reply is compared element by element, each as the reply to its queued command. */
function agree(
  isKnown: KnownDifference['explains'],
  words: Words,
  queued: readonly Words[],
  ours: Decoded,
  theirs: Decoded,
): boolean {
  if (words[0] === 'EXEC' && ours.items !== undefined && theirs.items !== undefined) {
    const { items } = theirs;
    return (
      ours.items.length === items.length &&
      ours.items.every((reply, i) =>
        agree(isKnown, queued[i] ?? [], [], reply, items[i] as Decoded),
      )
    );
  }
  const asked = commandIn(words);
  return sameReply(asked, ours, theirs) || isKnown(asked, ours, theirs);
}

export interface Compared {
  readonly finding: Finding | undefined;
  /** Where the replies to the next trial begin. */
  readonly next: number;
}

/** Runs one sequence on both. */
export async function runTrial(
  steps: readonly Step[],
  mode: Mode,
  redis: RedisSide,
): Promise<Finding | undefined> {
  const trial = runOurs(steps, mode);
  const theirs = await redis.batch(trial.commands);
  return compare(trial, theirs, 0).finding;
}
