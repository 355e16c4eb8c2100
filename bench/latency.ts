import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { inCheckout, ROOT } from '../test/checkout.ts';
import { skipWithoutRedis8 } from '../test/support/redis-8.ts';
import { meetsBar, type Ratio, recordRatios } from './compare/ratios.ts';
import { countFrom, listFrom } from './compare/sides.ts';
import { median } from './kit/statistics.ts';
import { measureLater, measureStart } from './latency/parts.ts';
import { inRounds } from './latency/rounds.ts';
import { Run, rounded } from './latency/run.ts';
import { balsaSubjects, REDIS, type Subject } from './latency/subjects.ts';
import { measureTimeline, type Series } from './latency/timeline.ts';
import { drawTimeline } from './latency/timeline-chart.ts';

/**
 * Tail latency of the web mix, beside Redis 8 with `appendfsync always`. Requests are sent on schedule from a
 * new cluster's first one, and count from when they were due.
 * README.md in this folder lists the parts and their options.
 */
const ALL_PARTS = ['first', 'failover', 'later', 'timeline'];
const PARTS: string[] = listFrom('PARTS', ALL_PARTS);
const MEGABYTES: number[] = listFrom('MEGABYTES', ['100', '1000']).map(Number);
const TIME: number = countFrom('TIME', 60);
const KILL_AT: number = countFrom('KILL_AT', Math.ceil((4 * TIME) / 3));
/** The mix fills the log in about two minutes, so by default every node takes a snapshot in this time. */
const LATER: number = countFrom('LATER', Math.ceil(2.5 * TIME));
const PHASE: number = countFrom('PHASE', Math.ceil(TIME / 3));
const CLIENT_WARM_UP_SECONDS = 3;
const BESIDE_REDIS = "p99 of the web mix, as a multiple of Redis's";
const BESIDE_BEFORE = 'p99 after an election, as a multiple of that before';

function conclude(
  group: string,
  label: string,
  bar: number,
  ratios: readonly number[],
  detail = '',
): void {
  const row: Ratio = { group, label, bar, ratio: median(ratios), better: 'lower' };
  const verdict = `bar ${bar} ${meetsBar(row) ? 'ok' : 'ABOVE'}`;
  console.log(
    `== ${label}: ${rounded(row.ratio)} times, ${verdict} (rounds: ${ratios.map(rounded).join(' ')}${detail})`,
  );
  recordRatios([row]);
}

function compare(
  label: string,
  bar: number,
  ours: readonly number[],
  redis: readonly number[],
): void {
  const ratios = ours.map((p99, round) => p99 / redis[round]);
  const detail = `; p99 ${rounded(median(ours))} ms, Redis ${rounded(median(redis))} ms`;
  conclude(BESIDE_REDIS, label, bar, ratios, detail);
}

async function startAndFailover(subjects: readonly Subject[]): Promise<void> {
  const peers = PARTS.includes('first') ? [REDIS] : [];
  const results = await inRounds([...subjects, ...peers], (subject) =>
    measureStart(subject, TIME, PARTS.includes('failover') ? KILL_AT : null),
  );
  const firsts = results.map((rounds) => rounds.map(({ first }) => first));
  for (const [i, { name }] of subjects.entries()) {
    // Node.js 20 lacks Maglev, the compiler that makes new code fast early.
    const bar = name.endsWith('Node 20') ? 30 : 10;
    if (peers.length > 0)
      compare(`first ${TIME} s, ${name}`, bar, firsts[i], firsts[subjects.length]);
    const ratios = results[i].flatMap(({ failover }) => failover ?? []);
    if (ratios.length > 0) conclude(BESIDE_BEFORE, `failover, ${name}`, 3, ratios);
  }
}

async function later(subjects: readonly Subject[], megabytes: number): Promise<void> {
  const [redis, ...ours] = await inRounds([REDIS, ...subjects], (subject) =>
    measureLater(subject, megabytes, { warmUp: PHASE, seconds: LATER }),
  );
  for (const [i, { name }] of subjects.entries())
    compare(`later, ${megabytes} MB, ${name}`, 4, ours[i], redis);
}

async function timeline(subjects: readonly Subject[]): Promise<void> {
  const file = process.env['CHART'] || inCheckout('tmp/latency.svg');
  mkdirSync(path.dirname(file), { recursive: true });
  const series: Series[] = [];
  for (const subject of [REDIS, ...subjects]) series.push(await measureTimeline(subject, PHASE));
  writeFileSync(file, drawTimeline(series, PHASE));
  console.log(`== The chart is in ${file}`);
}

async function main(): Promise<void> {
  if (!PARTS.every((part) => ALL_PARTS.includes(part)))
    throw new Error(`PARTS=${PARTS} has an unknown part. Choose from ${ALL_PARTS.join(', ')}`);
  if (!MEGABYTES.every((size) => size > 0))
    throw new Error(`MEGABYTES=${process.env['MEGABYTES']} is not a list of positive numbers`);
  if (KILL_AT < TIME) throw new Error(`KILL_AT=${KILL_AT} must be at least TIME=${TIME}`);
  const subjects = balsaSubjects(
    listFrom('BUILDS', [ROOT]),
    listFrom('RUNTIMES', [process.execPath]),
  );
  // The client's own cold code must not count against the first subject.
  await Run.during(REDIS, 0, (run) => run.watch(CLIENT_WARM_UP_SECONDS));
  if (PARTS.includes('first') || PARTS.includes('failover')) await startAndFailover(subjects);
  if (PARTS.includes('later')) for (const size of MEGABYTES) await later(subjects, size);
  if (PARTS.includes('timeline')) await timeline(subjects);
}

const missing: string | false = skipWithoutRedis8();
if (missing) console.log(`Skipped: ${missing}`);
else await main();
