/**
 * Random JSON commands in a balsa node and in Valkey with valkey-json. Their replies and documents must
 * agree, but for the differences in `differences.ts`. MODULE=path of the module, COMMANDS=n, SEED=n.
 */
import { Prng } from '../../../src/base/prng.ts';
import { RedisServer } from '../../commands/redis-server.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { SEED } from '../../support/seed.ts';
import { VALKEY } from '../../system/migration/redis-process.ts';
import { type Outcome, verdictOn } from './differences.ts';
import { JsonGenerator, KEYS } from './generator.ts';

const COMMANDS = Number(process.env['COMMANDS'] ?? 200_000);
const MODULE = process.env['MODULE'];
const SHOWN_FAILURES = 20;
if (MODULE === undefined) throw new Error('Set MODULE to the path of a build of valkey-json');

const startValkey = (): Promise<RedisServer> => RedisServer.start(VALKEY, ['--loadmodule', MODULE]);

async function run(server: RedisServer, before: string[][], words: string[]): Promise<Outcome> {
  const replies = await server.batch([...before, words, ['JSON.MGET', ...KEYS, '.'], ['PING']]);
  if (replies.pop() !== 'PONG') throw new Error(`More than one reply to ${words.join(' ')}`);
  return { reply: replies.at(-2), documents: replies.at(-1) as Outcome['documents'] };
}

function shown(value: unknown): string {
  return JSON.stringify(value, (_, item) => (typeof item === 'bigint' ? `${item}` : item)).slice(
    0,
    400,
  );
}

const cluster = await RealCluster.start(1, ['--raft.log-fsync', 'no']);
const balsa = await RedisServer.to((await cluster.leader()).port);
let valkey = await startValkey();
const generator = new JsonGenerator(new Prng(SEED, 1), 0.002);
const counts = new Map<string, number>();
let before: Outcome['documents'] = KEYS.map(() => null);
let repairs: string[][] = [];
try {
  for (let done = 0; done < COMMANDS; ) {
    const words = generator.command();
    if (words[0] === 'JSON.MERGE') continue;
    done++;
    const [ours, theirs] = await Promise.all([
      run(balsa, [], words),
      run(valkey, repairs, words).catch(() => null),
    ]);
    const verdict =
      theirs === null
        ? 'Valkey crashed, or replied twice'
        : verdictOn({ words, before, ours, theirs });
    const count = (counts.get(verdict ?? 'UNEXPLAINED') ?? 0) + 1;
    counts.set(verdict ?? 'UNEXPLAINED', count);
    if (verdict === undefined && count <= SHOWN_FAILURES) {
      const i = KEYS.indexOf(words[1]);
      const sides = [ours, theirs].map(
        (one) =>
          `${shown(one?.reply)} ${one?.documents[i] === before[i] ? '' : shown(one?.documents[i])}`,
      );
      console.log(
        `${words.join(' ').slice(0, 400)}\n  on ${shown(before[i])}\n  balsa  ${sides[0]}\n  Valkey ${sides[1]}`,
      );
    }
    if (theirs === null) {
      valkey.stop();
      valkey = await startValkey();
    }
    before = ours.documents;
    repairs = before.flatMap((text, i) => {
      if (text === theirs?.documents[i]) return [];
      return [text === null ? ['DEL', KEYS[i]] : ['JSON.SET', KEYS[i], '.', text]];
    });
  }
} finally {
  valkey.stop();
  balsa.stop();
  await cluster.stop();
}
for (const [verdict, count] of [...counts].sort((a, b) => b[1] - a[1])) {
  console.log(`${String(count).padStart(8)}  ${verdict}`);
}
process.exitCode = Number(counts.has('UNEXPLAINED'));
