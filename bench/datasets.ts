import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { batchOf, Pipeline } from './compare/pipeline.ts';
import { recordRatios } from './compare/ratios.ts';
import { Server, type ServerName } from './datasets/server.ts';

/**
 * Sessions, small hashes and a full cache in one node, beside Redis 8 with `appendfsync always`: memory,
 * pauses, restarts, and what a TTL refresh writes. SCALE=1 is 500 MB of sessions and a million hashes.
 * LOADS=sessions,hashes,cache; `start` is only the sessions' restart after kill -9.
 * BALSA_SERVER names another build's program.
 */
const SCALE = Number(process.env['SCALE'] ?? 1);
const WANTED: readonly string[] = (process.env['LOADS'] ?? 'sessions,hashes,cache').split(',');
const SESSIONS: number = Math.round(200_000 * SCALE);
const REFRESHES: number = Math.round(20_000 * SCALE);
const HASHES: number = Math.round(1_000_000 * SCALE);
const MB = 1e6;
const MAXMEMORY: number = Math.round(200 * MB * SCALE);
const BATCH = 200;
/** How long memory may take to return after deletes. */
const RETURN_SECONDS = 60;
const RETURNED: number = 200 * MB;

const TEXT: string = randomBytes(6 * MB).toString('base64');

/** A figure, and its bar given that of Redis. */
type Row = readonly [title: string, value: number, bar?: (redis: number) => number];

function text(length: number): string {
  const start = randomInt(TEXT.length - length);
  return TEXT.slice(start, start + length);
}

function setSession(i: number): string[] {
  return ['SET', `session:${i}`, text(randomInt(1000, 4001)), 'EX', '86400'];
}

function setHash(i: number): string[] {
  const user = ['name', text(12), 'email', `${text(10)}@example.com`, 'plan', 'free'];
  return ['HSET', `user:${i}`, ...user, 'visits', `${i % 1000}`, 'seen', `${1.7e9 + i}`];
}

/** Returns the server's CPU time for each command in µs. */
async function send(server: Server, count: number, make: (i: number) => string[]): Promise<number> {
  const pipeline = new Pipeline(server.port);
  const before = server.cpuSeconds;
  let answered: Promise<void> = Promise.resolve();
  for (let i = 0; i < count; i += BATCH) {
    const length = Math.min(BATCH, count - i);
    const batch = batchOf(Array.from({ length }, (_, k) => make(i + k)));
    await answered;
    answered = pipeline.run(batch);
  }
  await answered;
  pipeline.close();
  return ((server.cpuSeconds - before) / count) * 1e6;
}

/** What a dataset costs that has just been written, `cpu` for each command. */
async function costs(server: Server, cpu: number): Promise<Row[]> {
  const rows: Row[] = [
    ['CPU of a write, µs', cpu],
    ['peak RSS, MB', server.peakResident / MB, (redis) => 1.3 * redis + 100],
    ['longest pause, ms', server.takePause(), () => 25],
    ['written, MB', server.written / MB],
    await killed(server),
  ];
  await server.compact();
  rows.push(['restart from a snapshot, CPU s', await server.restart(), (redis) => 2 * redis]);
  rows.push(['peak RSS of that, MB', server.peakResident / MB, (redis) => 1.3 * redis + 100]);
  return rows;
}

function writeSessions(server: Server): Promise<number> {
  return send(server, SESSIONS * 1.5, (i) => setSession(i < SESSIONS ? i : randomInt(SESSIONS)));
}

async function killed(server: Server): Promise<Row> {
  return ['restart after kill -9, CPU s', await server.restart(), (redis) => 3 * redis];
}

async function start(server: Server): Promise<Row[]> {
  return [['CPU of a write, µs', await writeSessions(server)], await killed(server)];
}

async function sessions(server: Server): Promise<Row[]> {
  const rows = await costs(server, await writeSessions(server));
  await server.settle();
  const before = server.written;
  await send(server, REFRESHES, () => ['EXPIRE', `session:${randomInt(SESSIONS)}`, '90000']);
  // Redis has them for good in its log.
  if (server.name === 'balsa') await server.compact();
  const written = (server.written - before) / MB;
  rows.push([`written for ${REFRESHES} EXPIREs, MB`, written, () => 50 * SCALE]);
  await send(server, SESSIONS, (i) => ['DEL', `session:${i}`]);
  for (let i = 0; i < RETURN_SECONDS && server.resident > RETURNED; i++) await sleep(1000);
  rows.push(['RSS after deleting all, MB', server.resident / MB, () => RETURNED / MB]);
  return rows;
}

async function hashes(server: Server): Promise<Row[]> {
  return costs(server, await send(server, HASHES, setHash));
}

async function cache(server: Server): Promise<Row[]> {
  return [
    ['CPU of a write, µs', await send(server, SESSIONS, setSession)],
    ['peak RSS, MB', server.peakResident / MB, () => (1.3 * MAXMEMORY) / MB + 150],
    ['longest pause, ms', server.takePause()],
  ];
}

const EVICTING = ['--maxmemory', `${MAXMEMORY}`, '--maxmemory-policy', 'allkeys-lru'];
const LOADS = [
  { name: 'sessions', title: `${SESSIONS} strings of 1 to 4 KB`, run: sessions, options: [] },
  { name: 'start', title: `${SESSIONS} sessions`, run: start, options: [] },
  { name: 'hashes', title: `${HASHES} hashes of 5 fields`, run: hashes, options: [] },
  { name: 'cache', title: `sessions in ${MAXMEMORY / MB} MB`, run: cache, options: EVICTING },
];

/** The rows that a chart shows, and their headings there. */
const CHARTED: Readonly<Record<string, string>> = {
  'peak RSS, MB': "Peak memory, as a multiple of Redis's",
  'restart after kill -9, CPU s': "CPU time of a start after kill -9, as a multiple of Redis's",
};

function cell(value: number | undefined): string {
  const shown = value === undefined || value === 0 ? '' : value.toFixed(value < 10 ? 2 : 0);
  return shown.padStart(8);
}

// So that the servers end, and their data is deleted.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));

for (const { name, title, run, options } of LOADS) {
  if (!WANTED.includes(name)) continue;
  const measure = (server: ServerName): Promise<Row[]> => Server.use(server, options, run);
  const theirs = await measure('redis');
  const ours = await measure('balsa');
  console.log(`${`${name}: ${title}`.padEnd(44)}   balsa   Redis     bar`);
  for (const [i, [row, value, barOf]] of ours.entries()) {
    const redis = theirs[i]?.[1] ?? 0;
    const bar = barOf?.(redis);
    const verdict = bar !== undefined && value > bar ? '  missed' : '';
    console.log(`  ${row.padEnd(42)}${cell(value)}${cell(redis)}${cell(bar)}${verdict}`);
    const group = CHARTED[row];
    if (group === undefined || bar === undefined) continue;
    const share = Number((bar / redis).toFixed(2));
    recordRatios([{ group, label: title, ratio: value / redis, bar: share, better: 'lower' }]);
  }
}
