/**
 * Pipelines of writes that each leave a token of their own. A counter cannot tell a write that has run twice
 * from one whose outcome is unknown, nor the order of writes to two keys. The tokens can.
 */
import type { Prng } from '../../../../src/base/prng.ts';
import { Connection, type Result } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Applied } from '../invariants/transactions.ts';
import { TAGS } from '../keys.ts';
import { between, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys } from '../settings.ts';
import { finalRead, repeat } from './pace.ts';

const MAX_PIPELINE = 10;
/** Such a command in a log entry. A move carries tokens too, but not as commands. */
const APPENDS = /APPEND\r\n\$\d+\r\n\S+journal\r\n\$\d+\r\n(\d+;)/g;

interface Write {
  /** Tokens count up, so their numbers give the order in which they were sent. */
  readonly number: number;
  readonly key: string;
  /** The writes of one pipeline share this. It has the highest number among them that has taken effect. */
  readonly pipeline: { applied: number };
  /** A later write of its pipeline that took effect first. */
  ranAfter?: number;
  result?: Result;
}

/** By token. */
const newWrites = (): Map<string, Write> => new Map();

function noteOrder(run: Run, { changes, text }: Applied): void {
  if (!changes.some(({ key }) => key.endsWith('journal'))) return;
  const writes = [...text().matchAll(APPENDS)].map(([, token]) => run.state(newWrites).get(token));
  for (const write of writes) {
    const { number, pipeline } = write;
    if (number < pipeline.applied) write.ranAfter = pipeline.applied;
    pipeline.applied = Math.max(pipeline.applied, number);
  }
}

async function checkTokens(run: Run, key: string): Promise<void> {
  const tokens = String((await finalRead(run, ['GET', key])).value ?? '').match(/\d+;/g) ?? [];
  const fail = (token: string, what: string): void =>
    run.fail('history', `write ${token} to ${key} ${what}`);
  const found = new Set<string>();
  for (const token of tokens) {
    if (found.has(token)) fail(token, 'has run twice');
    found.add(token);
  }
  for (const [token, write] of run.state(newWrites)) {
    if (write.key !== key) continue;
    const { kind, error, hidesOutages } = write.result;
    // The main port goes on behind a TIMEOUT, whose write may still be applied (docs/clients.md).
    if (write.ranAfter !== undefined && (error === '' || hidesOutages))
      fail(token, `has run after write ${write.ranAfter} of its pipeline`);
    if (error === '' && !found.has(token)) fail(token, 'was acknowledged, and is lost');
    if (kind === 'refused' && found.has(token)) fail(token, `has run, although it got ${error}`);
  }
}

/** Sends one pipeline. */
export async function appendTokens(run: Run, random: Prng, connection: Connection): Promise<void> {
  const writes = run.state(newWrites);
  const pipeline = { applied: 0 };
  const sent = Array.from({ length: between(random, 1, MAX_PIPELINE) }, (): Write => {
    const key = `${run.keys.prefix(pick(random, TAGS))}journal`;
    const write = { number: writes.size + 1, key, pipeline };
    writes.set(`${write.number};`, write);
    return write;
  });
  const results = await connection.send(
    sent.map(({ key, number }) => ['APPEND', key, `${number};`]),
  );
  for (const [i, write] of sent.entries()) write.result = results[i];
}

export const journals: Feature = {
  name: 'journals',
  chance: 0.8,
  fits: keepsLastingKeys,
  prepare(run) {
    if (!run.entryReaders.includes(noteOrder)) run.entryReaders.push(noteOrder);
  },
  run(run, random) {
    const connection = new Connection(run, random);
    return repeat(run, random, 150, () => appendTokens(run, random, connection));
  },
  async check(run) {
    const keys = new Set([...run.state(newWrites).values()].map(({ key }) => key));
    for (const key of keys) if (run.keys.isCurrent(key)) await checkTokens(run, key);
  },
};
