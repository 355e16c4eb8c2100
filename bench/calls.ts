import { skipWithoutRedis8 } from '../test/support/redis-8.ts';
import { RespClient, replyText } from '../test/support/resp-client.ts';
import { meetsBar, type Ratio, recordRatios } from './compare/ratios.ts';
import {
  costOf,
  countFrom,
  quiet,
  SCALE,
  type Side,
  syncedBalsa,
  syncedRedis,
} from './compare/sides.ts';
import { median } from './kit/statistics.ts';
import { bloomLoads, type CallLoad, callLoads, send } from './loads/calls.ts';

/**
 * CPU time per request, of all threads, for FCALL, PFCOUNT of several keys, PUBLISH with patterns and
 * ZREMRANGEBYRANK: one balsa node beside Redis 8 with `appendfsync always`, in pipelines of 100. The
 * first round, in which V8 compiles, is shown apart. SCALE=10, ROUNDS=3, ONLY=part of a name.
 */
const BAR = 4;
/** The path of RedisBloom. With it, Bloom filters are measured too. */
const { BLOOM_MODULE } = process.env;
const ROUNDS: number = countFrom('ROUNDS', 3);

interface Measured {
  readonly side: Side;
  readonly client: RespClient;
  /** µs per request in each round. */
  readonly cpu: number[];
}

/** Returns the last reply. */
async function round({ side, client, cpu }: Measured, load: CallLoad): Promise<string> {
  await load.refill?.(client);
  await quiet(side);
  let reply = '';
  const { leader } = await costOf(side, async () => {
    reply = replyText(await send(client, load.requests, load.request));
  });
  cpu.push(leader / load.requests);
  return reply;
}

async function compare(load: CallLoad, sides: readonly Side[]): Promise<Ratio> {
  const all: Measured[] = [];
  const connections: RespClient[] = [];
  for (const side of sides) {
    const client = await RespClient.connect(side.port);
    connections.push(client, ...((await load.setUp?.(client, side.port)) ?? []));
    all.push({ side, client, cpu: [] });
  }
  for (let i = 0; i <= ROUNDS; i++) {
    const replies = new Set<string>();
    for (const one of all) replies.add(await round(one, load));
    if (replies.size > 1) throw new Error(`${load.name}: replies differ: ${[...replies]}`);
  }
  for (const { client } of all) await client.ok('FLUSHALL');
  for (const connection of connections) connection.close();
  const [redis = 0, balsa = 0] = all.map(({ cpu }) => median(cpu.slice(1)));
  const [redisFirst = 0, balsaFirst = 0] = all.map(({ cpu }) => cpu[0]);
  const group = "CPU per request, as a multiple of Redis's";
  const row: Ratio = { group, label: load.name, ratio: balsa / redis, bar: BAR, better: 'lower' };
  const cells = [redis, balsa, balsaFirst / redisFirst, row.ratio].map((one) => one.toFixed(1));
  print(load.name, [...cells, `${BAR} ${meetsBar(row) ? 'ok' : 'ABOVE'}`]);
  return row;
}

function print(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(38) + cells.map((cell) => cell.padStart(12)).join(''));
}

async function main(): Promise<void> {
  const sides = [
    await syncedRedis(BLOOM_MODULE ? ['--loadmodule', BLOOM_MODULE] : []),
    await syncedBalsa(1),
  ];
  try {
    print(`medians of ${ROUNDS} rounds`, ['redis µs', 'balsa µs', 'first round', 'ratio', 'bar']);
    for (const load of [...callLoads(SCALE), ...(BLOOM_MODULE ? bloomLoads(SCALE) : [])]) {
      if (load.name.includes(process.env['ONLY'] ?? '')) recordRatios([await compare(load, sides)]);
    }
  } finally {
    for (const side of sides) await side.stop();
  }
}

const missing: string | false = skipWithoutRedis8();
if (missing) console.log(`Skipped: ${missing}`);
else await main();
