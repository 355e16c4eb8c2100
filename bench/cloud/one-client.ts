/** The latency of a client that sends one command at a time, and the least that disk and network allow. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { compiled } from '../../test/checkout.ts';
import { RespClient } from '../../test/support/resp-client.ts';
import { mean, median, percentile } from '../kit/statistics.ts';
import type { Subject } from '../latency/subjects.ts';
import { linkTo } from './delays.ts';

/** Commands and probes take turns this often, so that the machine's noise disturbs them alike. */
const TURNS = 5;
const VALUE: string = 'v'.repeat(64);
const SCRIPT = "return redis.call('GET', KEYS[1])";
const SHA: string = createHash('sha1').update(SCRIPT).digest('hex');

interface Call {
  readonly name: string;
  readonly words: readonly string[];
  readonly writes?: boolean;
  /** For a command that could write but changes nothing: the read that it should be as quick as. */
  readonly like?: string;
}

export const CALLS: readonly Call[] = [
  { name: 'SET', words: ['SET', 'key', VALUE], writes: true },
  { name: 'GET', words: ['GET', 'key'] },
  { name: 'failed SET NX', words: ['SET', 'key', VALUE, 'NX'], like: 'GET' },
  { name: 'XREAD BLOCK', words: 'XREAD BLOCK 1000 STREAMS stream 0'.split(' '), like: 'GET' },
  { name: 'EVALSHA_RO', words: ['EVALSHA_RO', SHA, '1', 'key'] },
  { name: 'reading EVALSHA', words: ['EVALSHA', SHA, '1', 'key'], like: 'EVALSHA_RO' },
];

/** All times are in milliseconds. */
export interface CallFigures {
  readonly p50: number;
  readonly perSecond: number;
  /** Of the same number of calls before the measured ones, which were the server's first. */
  readonly coldP99: number;
  /** Log entries for 1,000 calls. */
  readonly entries: number;
}

export interface OneClient {
  /** In the order of {@link CALLS}. */
  readonly calls: readonly CallFigures[];
  /** The medians of a PING to an idle Redis through a slow link and without one, and of a bare sync. */
  readonly roundTrip: number;
  readonly directTrip: number;
  readonly sync: number;
}

async function time(client: RespClient, words: readonly string[], count: number) {
  const times: number[] = [];
  while (times.length < count) {
    const start = performance.now();
    await client.ok(...words);
    times.push(performance.now() - start);
  }
  return times;
}

async function timePings(port: number, count: number): Promise<number[]> {
  const client = await RespClient.connect(port);
  return time(client, ['PING'], count).finally(() => client.close());
}

function timeSyncs(count: number): number[] {
  const words = [compiled('bench/cloud/sync-probe.ts'), `${count}`];
  return JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' }));
}

/** Redis has no such log, and gives 0. */
async function lastIndex(client: RespClient): Promise<number> {
  return Number((await client.info('raft_log'))['raft_current_index'] ?? 0);
}

/** Times `count` of each call on new servers, first cold and then warm. A Redis at `echo` answers PINGs. */
export async function measureOneClient(
  subject: Subject,
  count: number,
  echo: number,
): Promise<OneClient> {
  const link = await linkTo(echo);
  const servers = await subject.start();
  try {
    const client = await RespClient.connect(servers.port);
    await client.ok('SCRIPT', 'LOAD', SCRIPT);
    await client.ok('XADD', 'stream', '*', 'field', VALUE);
    const rows = CALLS.map(({ words }) => ({
      words,
      coldP99: 0,
      entries: 0,
      warm: [] as number[],
    }));
    for (const row of rows) {
      const sorted = Float64Array.from(await time(client, row.words, count)).sort();
      row.coldP99 = percentile(sorted, 0.99);
    }
    const [trips, directTrips, syncs]: number[][] = [[], [], []];
    const share = Math.ceil(count / TURNS);
    for (let turn = 0; turn < TURNS; turn++) {
      syncs.push(...timeSyncs(share));
      directTrips.push(...(await timePings(echo, share)));
      trips.push(...(await timePings(link.port, share)));
      for (const row of rows) {
        const before = await lastIndex(client);
        row.warm.push(...(await time(client, row.words, share)));
        row.entries += (await lastIndex(client)) - before;
      }
    }
    client.close();
    return {
      calls: rows.map(({ warm, coldP99, entries }) => ({
        p50: median(warm),
        perSecond: 1000 / mean(warm),
        coldP99,
        entries: (1000 * entries) / warm.length,
      })),
      roundTrip: median(trips),
      directTrip: median(directTrips),
      sync: median(syncs),
    };
  } finally {
    await Promise.all([servers.stop(), link.stop()]);
  }
}
