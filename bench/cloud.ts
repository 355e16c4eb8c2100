/**
 * Latency as in one cloud region, where syncs and the network take time, beside the least that these allow
 * and beside Redis 8 with `appendfsync always`. README.md in this folder lists the parts and their options.
 */
import { ROOT } from '../test/checkout.ts';
import { skipWithoutRedis8 } from '../test/support/redis-8.ts';
import {
  linkedBalsa,
  prepareDelays,
  ROUND_TRIP_US,
  SYNC_US,
  skipWithoutDelays,
} from './cloud/delays.ts';
import { CALLS, type CallFigures, measureOneClient, type OneClient } from './cloud/one-client.ts';
import { meetsBar, type Ratio, recordRatios } from './compare/ratios.ts';
import { countFrom, listFrom, syncedRedis } from './compare/sides.ts';
import { median, percentile } from './kit/statistics.ts';
import { inRounds } from './latency/rounds.ts';
import { Run } from './latency/run.ts';
import { balsaSubjects, REDIS, type Subject } from './latency/subjects.ts';

const ALL_PARTS = ['one', 'mix'];
const PARTS: string[] = listFrom('PARTS', ALL_PARTS);
const COUNT: number = countFrom('CALLS', 1000);
const TIME: number = countFrom('TIME', 60);
const CLIENT_WARM_UP_SECONDS = 3;
const SETTING = `with ${SYNC_US} µs more per sync and ${ROUND_TRIP_US} µs more per round trip`;
const BARS = { least: 1.3, read: 1.3, p50: 0.7, p99: 1 };

/** In milliseconds, from the first request on. `laterP99` is that of the second half of the time. */
type MixFigures = Readonly<Record<'p50' | 'p99' | 'laterP99', number>>;

function printRow(name: string, cells: readonly (string | number)[]): void {
  const texts = cells.map((cell) => (typeof cell === 'number' ? cell.toFixed(2) : cell));
  console.log(name.padEnd(28) + texts.map((text) => text.padStart(11)).join(''));
}

function conclude(label: string, bar: number, ratios: readonly number[]): void {
  const row: Ratio = { group: SETTING, label, bar, ratio: median(ratios), better: 'lower' };
  const rounds = ratios.map((ratio) => ratio.toFixed(2)).join(' ');
  const verdict = `bar ${bar} ${meetsBar(row) ? 'ok' : 'ABOVE'}`;
  console.log(`== ${label}: ${row.ratio.toFixed(2)}, ${verdict} (rounds: ${rounds})`);
  recordRatios([row]);
}

function reportOneClient(name: string, rounds: OneClient[], redis: OneClient[]): void {
  const [roundTrip, directTrip, sync] = (['roundTrip', 'directTrip', 'sync'] as const).map((key) =>
    median(rounds.map((round) => round[key])).toFixed(2),
  );
  console.log(
    `One client of ${name}, in ms. A sync takes ${sync}, and a round trip ${roundTrip} (${directTrip} without the delay)`,
  );
  printRow('', ['p50', 'least', '÷ least', 'a second', 'cold p99', 'entries', 'Redis p50']);
  const toLeast = CALLS.map(({ name, writes }, i) => {
    const of = (key: keyof CallFigures, all = rounds): number =>
      median(all.map(({ calls }) => calls[i][key]));
    const least = rounds.map((round) => round.roundTrip + (writes ? round.sync : 0));
    const ratios = rounds.map(({ calls }, round) => calls[i].p50 / least[round]);
    printRow(name, [
      ...[of('p50'), median(least), median(ratios), of('perSecond').toFixed(0)],
      ...[of('coldP99'), of('entries').toFixed(0), of('p50', redis)],
    ]);
    return ratios;
  });
  for (const [i, call] of CALLS.entries()) {
    const read = CALLS.findIndex((other) => other.name === call.like);
    if (read < 0) conclude(`${call.name} ÷ the least possible, ${name}`, BARS.least, toLeast[i]);
    else {
      const ratios = rounds.map(({ calls }) => calls[i].p50 / calls[read].p50);
      conclude(`${call.name} ÷ ${call.like}, ${name}`, BARS.read, ratios);
    }
  }
}

async function oneClient(subjects: readonly Subject[]): Promise<void> {
  const echo = await syncedRedis();
  const [redis, ...ours] = await inRounds([REDIS, ...subjects], (subject) =>
    measureOneClient(subject, COUNT, echo.port),
  ).finally(echo.stop);
  for (const [i, { name }] of subjects.entries()) reportOneClient(name, ours[i], redis);
}

async function measureMix(subject: Subject): Promise<MixFigures> {
  const [run, span] = await Run.during(subject, 0, (run) => run.watch(TIME, run.load.startedAt));
  const { from, to } = span;
  return {
    p50: percentile(run.load.between(from, to), 0.5),
    p99: run.report(`first ${TIME} s`, span),
    laterP99: percentile(run.load.between((from + to) / 2, to), 0.99),
  };
}

async function mix(subjects: readonly Subject[]): Promise<void> {
  // The client's own cold code must not count against the first subject.
  await Run.during(REDIS, 0, (run) => run.watch(CLIENT_WARM_UP_SECONDS));
  const all = [REDIS, ...subjects];
  const results = await inRounds(all, measureMix);
  printRow('The web mix, in ms', ['p50', 'cold p99', 'later p99']);
  for (const [i, { name }] of all.entries()) {
    const of = (key: keyof MixFigures): number => median(results[i].map((round) => round[key]));
    printRow(name, [of('p50'), of('p99'), of('laterP99')]);
  }
  const [redis, ...ours] = results;
  for (const [i, { name }] of subjects.entries())
    for (const key of ['p50', 'p99'] as const) {
      const ratios = ours[i].map((figures, round) => figures[key] / redis[round][key]);
      conclude(`${key} of the web mix ÷ Redis's, ${name}`, BARS[key], ratios);
    }
}

async function main(): Promise<void> {
  if (!PARTS.every((part) => ALL_PARTS.includes(part)))
    throw new Error(`PARTS=${PARTS} has an unknown part. Choose from ${ALL_PARTS.join(', ')}`);
  const runtimes = listFrom('RUNTIMES', [process.execPath]);
  const subjects = balsaSubjects(listFrom('BUILDS', [ROOT]), runtimes, linkedBalsa);
  prepareDelays();
  console.log(`Medians of the rounds, ${SETTING}`);
  if (PARTS.includes('one')) await oneClient(subjects);
  if (PARTS.includes('mix')) await mix(subjects);
}

const missing: string | false = skipWithoutRedis8() || skipWithoutDelays();
if (missing) console.log(`Skipped: ${missing}`);
else await main();
