/**
 * Random searches and aggregations in balsa and in Redis 8 with RediSearch. Their replies must agree, but for
 * the differences in `differences.ts`. MODULE=path of the module, COMMANDS=n, SEED=n.
 */
import { Prng } from '../../../src/base/prng.ts';
import { RedisServer } from '../../commands/redis-server.ts';
import { pick } from '../../search/model.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { redis8 } from '../../support/redis-8.ts';
import { SEED } from '../../support/seed.ts';
import { normalizedRows, randomAggregation } from './aggregations.ts';
import { dataset, INDEX } from './dataset.ts';
import { DEPENDS_ON_NEIGHBOURS, differenceOf, reasonFor } from './differences.ts';
import { randomOptions, randomQuery } from './queries.ts';

const COMMANDS = Number(process.env['COMMANDS'] ?? 20_000);
const MODULE = process.env['MODULE'];
const COMMANDS_PER_DATASET = 2000;
const SHOWN_FAILURES = Number(process.env['SHOWN'] ?? 20);
if (MODULE === undefined) throw new Error('Set MODULE to the path of a build of RediSearch');

const random = new Prng(SEED, 1);
const cluster = await RealCluster.start(1, ['--raft.log-fsync', 'no']);
const balsa = await RedisServer.to((await cluster.leader()).port);
const redis = await RedisServer.start(redis8(), ['--loadmodule', MODULE]);
const counts = new Map<string, number>();
let documents: string[][] = [];
const both = (commands: string[][]) => Promise.all([balsa.batch(commands), redis.batch(commands)]);

/** Returns whether the difference is to be shown. */
function count(verdict: string): boolean {
  counts.set(verdict, (counts.get(verdict) ?? 0) + 1);
  return verdict.startsWith('UNEXPLAINED') && counts.get(verdict) <= SHOWN_FAILURES;
}

function shown(reply, key: string | undefined): string {
  const at = Array.isArray(reply) ? reply.indexOf(key) : -1;
  const hit =
    at === -1 ? 'absent' : `at ${(at - 1) / 3}: ${JSON.stringify(reply.slice(at + 1, at + 3))}`;
  return Array.isArray(reply) ? `${reply[0]} matches, ${key} ${hit}` : JSON.stringify(reply);
}

/** Writes the documents again, with this one first or last. Their statistics stay the same. */
async function moveDocument(key: string, end: 'first' | 'last'): Promise<void> {
  const [create, ...writes] = documents;
  const moved = writes.filter((words) => words[1] === key);
  const others = writes.filter((words) => words[1] !== key);
  const order = end === 'first' ? [...moved, ...others] : [...others, ...moved];
  await both([['FLUSHALL'], create, ...order]);
}

/** The differences that remain when a search is limited to each of these keys. */
async function differencesAlone(words: string[], keys: string[]) {
  const commands = keys.map((key) => [...words, 'INKEYS', '1', key]);
  const [ours, theirs] = await both(commands);
  return commands.flatMap((command, i) => {
    const difference = differenceOf(command, ours[i], theirs[i]);
    return difference ? [{ key: keys[i], difference, ours: ours[i], theirs: theirs[i] }] : [];
  });
}

async function agreesElsewhere(words: string[], key: string): Promise<boolean> {
  for (const end of ['first', 'last'] as const) {
    await moveDocument(key, end);
    if ((await differencesAlone(words, [key])).length === 0) return true;
  }
  return false;
}

/** The first difference in these keys that does not depend on their neighbours. */
async function lastingDifference(words: string[], keys: string[]) {
  for (const found of await differencesAlone(words, keys))
    if (!(await agreesElsewhere(words, found.key))) return found;
  return null;
}

async function search(): Promise<void> {
  const { text, options } = randomQuery(random);
  const words = ['FT.SEARCH', INDEX, text, ...options, ...randomOptions(random)];
  const [[ours], [theirs]] = await both([words]);
  const difference = differenceOf(words, ours, theirs);
  if (difference === null) {
    count(
      Array.isArray(ours) ? `searches agree, with${ours[0] ? '' : 'out'} matches` : 'both refuse',
    );
    return;
  }
  const { aspect, keys } = difference;
  const isOfDocuments = keys.length > 0 && aspect !== 'order';
  const found = isOfDocuments ? await lastingDifference(words, keys) : { difference, ours, theirs };
  const reason = found
    ? reasonFor(found.difference, words, found.ours, found.theirs)
    : DEPENDS_ON_NEIGHBOURS;
  if (!count(`${reason ?? 'UNEXPLAINED'} (${(found?.difference ?? difference).aspect})`)) return;
  const [key] = found.difference.keys;
  console.log(
    `${words.slice(2).join(' ')}\n  balsa ${shown(found.ours, key)}\n  Redis ${shown(found.theirs, key)}`,
  );
}

async function aggregate(): Promise<void> {
  const query = pick(random, [
    '*',
    '@color:{red | blue}',
    '@price:[0 10]',
    '-@tags:{sale}',
    'shoe',
  ]);
  const words = [query, ...randomAggregation(random, query)];
  const replies = (await both([['FT.AGGREGATE', INDEX, ...words]])).map(([reply]) => reply);
  const [ours, theirs] = replies.map((reply) => JSON.stringify(normalizedRows(words, reply)));
  if (count(ours === theirs ? 'aggregations agree' : 'UNEXPLAINED aggregation'))
    console.log(
      `${words.join(' ')}\n  balsa ${ours.slice(0, 400)}\n  Redis ${theirs.slice(0, 400)}`,
    );
}

try {
  for (let done = 0; done < COMMANDS; done++) {
    if (done % COMMANDS_PER_DATASET === 0) {
      documents = dataset(random, 30 + random.below(300));
      await both([['FLUSHALL'], ...documents]);
    }
    await (done % 4 === 0 ? aggregate() : search());
  }
} finally {
  redis.stop();
  balsa.stop();
  await cluster.stop();
}
for (const [verdict, number] of [...counts].sort((a, b) => b[1] - a[1]))
  console.log(`${String(number).padStart(8)}  ${verdict}`);
process.exitCode = Number([...counts.keys()].some((verdict) => verdict.startsWith('UNEXPLAINED')));
