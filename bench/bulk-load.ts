import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { temporaryFolder } from '../test/support/real-cluster.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { costOf, countFrom, type Side, syncedBalsa, syncedRedis } from './compare/sides.ts';
import { median, percentile } from './kit/statistics.ts';

/**
 * `redis-cli --pipe` loads small hashes into a fresh lone node, and into Redis 8 with `appendfsync always`,
 * while another client sends a GET every few milliseconds. KEYS=500000, ROUNDS=5.
 */
const KEYS: number = countFrom('KEYS', 500_000);
const ROUNDS: number = countFrom('ROUNDS', 5);
const GET_INTERVAL = 5;
const ROWS = [
  ['longest', 'longest GET, ms', 'at most 5'],
  ['p99', 'p99 of GET, ms', ''],
  ['cpu', 'CPU of the load, s', 'at most 3'],
  ['seconds', 'time of the load, s', ''],
] as const;

type Round = Record<(typeof ROWS)[number][0], number>;

function writeCommands(): string {
  const file = path.join(temporaryFolder('bulk-load'), 'commands');
  const commands = Array.from({ length: KEYS }, (_, n) => {
    const words = `HSET u:${n} name n${n} city Oslo n ${n}`.split(' ');
    return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
  });
  writeFileSync(file, commands.join(''), { flush: true });
  return file;
}

async function load(port: number, file: string): Promise<void> {
  const line = `redis-cli -p ${port} --pipe < "$0"`;
  const { stdout } = await promisify(execFile)('sh', ['-c', line, file]);
  if (!stdout.includes(`errors: 0, replies: ${KEYS}`)) throw new Error(`redis-cli: ${stdout}`);
}

async function round(side: Side, file: string): Promise<Round> {
  const client = await RespClient.connect(side.port);
  const waits: number[] = [];
  let isLoading = true;
  const probe = async (): Promise<void> => {
    while (isLoading) {
      const start = performance.now();
      await client.call('GET', 'other');
      waits.push(performance.now() - start);
      await sleep(GET_INTERVAL);
    }
  };
  await client.call('SET', 'other', 'value');
  const loading = costOf(side, () => load(side.port, file)).finally(() => {
    isLoading = false;
  });
  const [{ leader, seconds }] = await Promise.all([loading, probe()]).finally(() => client.close());
  waits.sort((a, b) => a - b);
  return {
    longest: percentile(waits, 1),
    p99: percentile(waits, 0.99),
    cpu: leader / 1e6,
    seconds,
  };
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(22) + cells.map((cell) => cell.padStart(12)).join(''));
}

const commandFile: string = writeCommands();
const sides = [
  { start: () => syncedBalsa(1), rounds: [] as Round[] },
  { start: () => syncedRedis(), rounds: [] as Round[] },
];
for (let i = 0; i < ROUNDS; i++) {
  for (const { start, rounds } of i % 2 === 0 ? sides : sides.toReversed()) {
    const side = await start();
    rounds.push(await round(side, commandFile).finally(() => side.stop()));
  }
}
console.log(`${KEYS} hashes, Node ${process.version}, medians of ${ROUNDS} rounds.`);
printRow('', ['balsa', 'Redis', 'ratio', 'goal']);
for (const [field, name, goal] of ROWS) {
  const [ours = 0, theirs = 0] = sides.map(({ rounds }) => median(rounds.map((one) => one[field])));
  printRow(name, [...[ours, theirs, ours / theirs].map((value) => value.toFixed(1)), goal]);
}
