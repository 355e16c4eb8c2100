/**
 * Full-text search beside Redis 8 with RediSearch, each in one process that syncs every write: CPU time and
 * memory with KEYS hashes of WORDS words, and with a tenth. MODULE=path of the module, or balsa alone.
 */
import { equal } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '../src/base/prng.ts';
import { isError } from '../src/resp/reply.ts';
import { RespClient, replyText } from '../test/support/resp-client.ts';
import { Server, type ServerName } from './datasets/server.ts';

const KEYS = Number(process.env['KEYS'] ?? 1_000_000);
const SIZES = process.env['ONLY'] === 'largest' ? [KEYS] : [KEYS / 10, KEYS];
const WORDS = Number(process.env['WORDS'] ?? 60);
const MODULE = process.env['MODULE'];
const VOCABULARY = 100_000;
const ENDINGS = ['', '', '', 's', 'ed', 'ing'];
const SCHEMA = 'title TEXT WEIGHT 2 body TEXT kind TAG price NUMERIC SORTABLE';
/** A series of queries ends after so many, or so many milliseconds. */
const MAX_QUERIES = 3000;
const SERIES_MS = Number(process.env['DURATION'] ?? 2.5) * 1000;

/** By what was measured. Queries also have the 99th percentile of their first series, in ms. */
type Figures = Map<string, { value: number; unit: string; coldP99?: number }>;

/** A made-up word with two to four syllables. */
function stem(rank: number): string {
  let word = '';
  for (let rest = rank + 64; rest > 0; rest = Math.floor(rest / 64))
    word += 'bcdfghklmnprstvz'[rest % 16] + 'aiou'[(rest >> 4) % 4];
  return `${word}n`;
}

/** The frequencies of stems follow Zipf's law. */
function words(random: Prng, count: number): string {
  const word = () => stem(Math.floor(VOCABULARY ** random.float())) + ENDINGS[random.below(6)];
  return Array.from({ length: count }, word).join(' ');
}

async function load(server: Server, first: number, count: number): Promise<void> {
  const random = new Prng(first, 1);
  const client = await RespClient.connect(server.port);
  const write = (i: number) =>
    client.call(
      ...['HSET', `doc:${Math.imul(i, 0x9e3779b1) >>> 0}`, 'title', words(random, 6)],
      ...[
        'body',
        words(random, WORDS - 6),
        'kind',
        `k${i % 20}`,
        'price',
        `${random.below(10_000)}`,
      ],
    );
  for (let at = first; at < first + count; at += 200) {
    const replies = await Promise.all(Array.from({ length: 200 }, (_, i) => write(at + i)));
    equal(replies.find(isError)?.text, undefined);
  }
  client.close();
}

async function untilIndexed(server: Server, keys: number): Promise<void> {
  const client = await RespClient.connect(server.port);
  for (;;) {
    const info = await client.call('FT.INFO', 'i');
    const figure = (name: string) =>
      Number(info[info.findIndex((item) => replyText(item) === name) + 1]);
    if (!isError(info) && figure('indexing') === 0) {
      equal(figure('num_docs'), keys);
      break;
    }
    await sleep(300);
  }
  client.close();
}

const QUERIES: Record<string, (rank: (low: number, high: number) => string) => string> = {
  'a rare word': (rank) => rank(20_000, 90_000),
  'a common word': (rank) => rank(5, 50),
  'two words': (rank) => `${rank(5, 100)} ${rank(100, 2000)}`,
  'any of three words': (rank) => [1, 2, 3].map(() => rank(50, 5000)).join('|'),
  'a phrase': (rank) => `"${rank(5, 50)} ${rank(5, 200)}"`,
  'two words with a slop': (rank) => `(${rank(5, 100)} ${rank(100, 2000)})=>{$slop: 3}`,
  'a prefix': (rank) => `${rank(5000, 90_000).slice(0, 5)}*`,
  'a fuzzy word': (rank) => `%${rank(5000, 90_000)}%`,
  'a word, a tag and a range': (rank) => `${rank(20, 500)} @kind:{k3} @price:[0 5000]`,
  'any of three, by TFIDF': (rank) => [1, 2, 3].map(() => rank(50, 5000)).join('|'),
  'common words with a slop': (rank) => `(${rank(5, 25)} ${rank(25, 50)})=>{$slop: 3}`,
  'common words, by TFIDF': (rank) => `${rank(5, 25)} ${rank(25, 50)}`,
};

/** The length of each series on balsa. Queries differ much in cost, so Redis must get the same ones. */
const lengths: Map<string, number> = new Map();

/** Returns the times of its queries, ascending. */
async function series(client: RespClient, title: string, round: number): Promise<number[]> {
  const random = new Prng(title.length, round);
  const rank = (low: number, high: number) => stem(low + random.below(high - low));
  const times: number[] = [];
  const length = lengths.get(`${title} ${round}`);
  for (const end = performance.now() + SERIES_MS; times.length < (length ?? MAX_QUERIES); ) {
    const words = ['FT.SEARCH', 'i', QUERIES[title](rank), 'TIMEOUT', '0', 'DIALECT', '2'];
    if (title.endsWith('TFIDF')) words.push('SCORER', 'TFIDF');
    const start = performance.now();
    const reply = await client.call(...words);
    equal(isError(reply) && reply.text, false);
    times.push(performance.now() - start);
    if (length === undefined && start > end && times.length >= 30) break;
  }
  lengths.set(`${title} ${round}`, times.length);
  return times.sort((a, b) => a - b);
}

/** The first round gives the cold latency. CPU time is that of the last, when V8 has compiled the code. */
async function queries(server: Server, figures: Figures): Promise<void> {
  const client = await RespClient.connect(server.port);
  for (let round = 0; round < 3; round++)
    for (const title of Object.keys(QUERIES)) {
      const before = server.cpuSeconds;
      const times = await series(client, title, round);
      const coldP99 = figures.get(title)?.coldP99 ?? times[Math.floor(0.99 * times.length)];
      const value = (1e6 * (server.cpuSeconds - before)) / times.length;
      figures.set(title, { value, unit: 'µs', coldP99 });
    }
  client.close();
}

async function measure(server: Server, keys: number): Promise<Figures> {
  const figures: Figures = new Map();
  const perDocument = async (title: string, count: number, work: () => Promise<unknown>) => {
    const before = server.cpuSeconds;
    await work();
    figures.set(title, { value: (1e6 * (server.cpuSeconds - before)) / count, unit: 'µs' });
  };
  await load(server, 0, keys);
  await server.compact();
  // A new process has no garbage whose memory the index could take.
  await server.restart();
  await server.settle();
  const empty = server.resident;
  await perDocument('building, per document', keys, async () => {
    await server.call('FT.CREATE', 'i', 'SCHEMA', ...SCHEMA.split(' '));
    await untilIndexed(server, keys);
  });
  figures.set('growth of the process', { value: (server.resident - empty) / 1e6, unit: 'MB' });
  const reported = /search_used_memory_indexes:(\d+)/.exec(await server.call('INFO', 'everything'));
  figures.set('index memory in INFO', { value: Number(reported?.[1]) / 1e6, unit: 'MB' });
  await queries(server, figures);
  await server.compact();
  await server.restart();
  await untilIndexed(server, keys);
  figures.set('a restart, per document', { value: (1e6 * server.cpuSeconds) / keys, unit: 'µs' });
  await perDocument('HSET of a new document', keys / 10, async () => {
    await load(server, keys, keys / 10);
    await untilIndexed(server, keys + keys / 10);
  });
  return figures;
}

function run(name: ServerName, options: string[], keys: number): Promise<Figures> {
  return Server.use(name, options, (server) => measure(server, keys));
}

for (const keys of SIZES) {
  lengths.clear();
  const ours = await run('balsa', [], keys);
  const theirs = MODULE === undefined ? null : await run('redis', ['--loadmodule', MODULE], keys);
  console.log(`${keys} documents: balsa, Redis, their ratio, and the cold p99 of both in ms`);
  for (const [title, { value, unit, coldP99 }] of ours) {
    const other = theirs?.get(title);
    const cells = [value, other?.value, other && value / other.value, coldP99, other?.coldP99];
    const shown = cells.map((cell) => (cell?.toFixed(cell < 100 ? 2 : 0) ?? '').padStart(9));
    console.log(`  ${`${title} (${unit})`.padEnd(34)}${shown.join('')}`);
  }
}
