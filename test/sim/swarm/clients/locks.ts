/** Locks with a TTL, which nobody releases. Each must last as long as asked for, to 1 %. */
import { earliestEnd, latestEnd } from '../checks/lifetimes.ts';
import { Connection, type Result } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { anyScale, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel, keepsAllKeys } from '../settings.ts';
import { repeat, someTags } from './pace.ts';

interface Attempt {
  readonly ttl: number;
  readonly result: Result;
  readonly outcome: 'granted' | 'taken' | 'unknown';
}

const newAttempts = (): Map<string, Attempt[]> => new Map();

function shown({ ttl, result: { start, end, node } }: Attempt): string {
  return `for ${ttl} ms at ${node.name} between ${start.toFixed(0)} and ${end.toFixed(0)}`;
}

function checkKey(run: Run, key: string, attempts: readonly Attempt[]): void {
  const grants = attempts.filter(({ outcome }) => outcome === 'granted');
  const isEarly = (first: Attempt, { result }: Attempt): boolean =>
    result.end < earliestEnd(run, first, result.end);
  for (const [i, second] of grants.entries()) {
    const first = grants.slice(0, i).find((one) => isEarly(one, second) && isEarly(second, one));
    if (first !== undefined)
      run.fail('ttl', `lock ${key} is granted twice: ${shown(first)}, and ${shown(second)}`);
  }
  const possible = attempts
    .filter(({ outcome }) => outcome !== 'taken')
    .map((attempt) => ({ attempt, end: latestEnd(run, attempt) }));
  for (const refused of attempts.filter(({ outcome }) => outcome === 'taken')) {
    const earlier = possible.filter(({ attempt }) => attempt.result.start < refused.result.end);
    if (earlier.some(({ end }) => end >= refused.result.start)) continue;
    const last = earlier.at(-1)?.attempt;
    const since = last === undefined ? 'nobody took it' : `it was granted ${shown(last)}`;
    run.fail('ttl', `lock ${key} is still there when asked ${shown(refused)}; ${since}`);
  }
}

export const locks: Feature = {
  name: 'locks',
  chance: 0.6,
  weight: 2,
  fits: keepsAllKeys,
  run(run, random) {
    const attempts = run.state(newAttempts);
    const connection = new Connection(run, random);
    const tags = someTags(random);
    return repeat(run, random, 150, async () => {
      const isField = isAboveFirstLevel(run.scenario) && random.chance(0.3);
      const key = `${run.keys.prefix(pick(random, tags))}${isField ? 'locks' : 'lock'}`;
      const ttl = anyScale(random, 100, 15_000);
      const result = isField
        ? await connection.call('HSETEX', key, 'FNX', 'PX', `${ttl}`, 'FIELDS', '1', 'lock', 'x')
        : await connection.call('SET', key, 'x', 'NX', 'PX', `${ttl}`);
      if (result.kind === 'refused') return;
      const isKnown = result.kind === 'done' && run.keys.isCurrent(key);
      const isGranted = result.value === 'OK' || result.value === 1;
      const outcome = isKnown ? (isGranted ? 'granted' : 'taken') : 'unknown';
      if (outcome === 'granted') run.count('locks granted');
      if (!attempts.has(key)) attempts.set(key, []);
      attempts.get(key)?.push({ ttl, result, outcome });
    });
  },
  check(run) {
    for (const [key, attempts] of run.state(newAttempts)) checkKey(run, key, attempts);
  },
};
