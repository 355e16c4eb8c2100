/** Counters and registers that all clients share. Their history must be linearizable. */
import type { Prng } from '../../../../src/base/prng.ts';
import { type Operation, violations } from '../checks/history.ts';
import { Connection, type Result, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { TAGS } from '../keys.ts';
import { between, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys } from '../settings.ts';
import { INCREMENT_UNDECLARED } from './family-scripts.ts';
import { finalRead, repeat, someTags } from './pace.ts';

const INCREMENT = "return redis.call('INCR', KEYS[1])";

type Intent = Pick<Operation, 'kind' | 'key'> & Partial<Operation>;

class History {
  readonly operations: Operation[] = [];
  clients = 0;
  serial = 0;

  record(run: Run, client: number, intent: Intent, result: Result, value = result.value): void {
    // The slot's data may have been destroyed before it ran.
    const kind = run.keys.isCurrent(intent.key) ? result.kind : 'unknown';
    const isOk = kind === 'done' && result.error === '';
    const hasEnded = isOk || (result.isAnswered && run.keys.isCurrent(intent.key));
    const read = value === null && intent.kind === 'get' ? null : String(value ?? 0);
    this.operations.push({
      client,
      start: result.start,
      end: hasEnded ? result.end : Number.POSITIVE_INFINITY,
      outcome: isOk ? 'ok' : kind === 'unknown' ? 'unknown' : 'failed',
      value: isOk ? read : null,
      place: result.place,
      mayBeOld: false,
      ...intent,
    });
    if (isOk) run.count('acknowledged');
  }
}

export const newHistory = (): History => new History();

export function counterKey(run: Run, tag: string): string {
  return `${run.keys.prefix(tag)}counter`;
}

async function check(run: Run): Promise<void> {
  const history = run.state(newHistory);
  for (const key of new Set(history.operations.map((operation) => operation.key))) {
    if (!run.keys.isCurrent(key)) continue;
    const kind = key.endsWith('counter') ? 'get-counter' : 'get';
    history.record(run, -1, { kind, key }, await finalRead(run, ['GET', key]));
  }
  const [violation] = violations(history.operations);
  if (violation !== undefined) run.fail('history', violation);
}

function anyCommand(run: Run, random: Prng, tag: string): [Words, Intent] {
  const [counter, register] = [counterKey(run, tag), `${run.keys.prefix(tag)}register`];
  const value = `v${++run.state(newHistory).serial}`;
  const increment = pick(random, [
    ['INCR', counter],
    ['INCR', counter],
    ['EVAL', INCREMENT, '1', counter],
    ['EVAL', INCREMENT_UNDECLARED, '0', counter],
  ]);
  return pick<[Words, Intent]>(random, [
    [increment, { kind: 'incr', key: counter }],
    [increment, { kind: 'incr', key: counter }],
    [['GET', counter], { kind: 'get-counter', key: counter }],
    [['SET', register, value], { kind: 'set', key: register, value }],
    [['GET', register], { kind: 'get', key: register }],
  ]);
}

export const pipelines: Feature = {
  name: 'pipelines',
  chance: 1,
  weight: 3,
  fits: keepsLastingKeys,
  check,
  run(run, random) {
    const history = run.state(newHistory);
    const id = ++history.clients;
    const readsOld = random.chance(0.15);
    const greeting = (): Words[] => (readsOld ? [['READONLY']] : []);
    const connection = new Connection(run, random, {
      greeting,
      client: readsOld ? 'readonly' : undefined,
      isStandalone: readsOld ? false : undefined,
    });
    const tags = someTags(random);
    return repeat(run, random, 120, async () => {
      const count = random.chance(0.3) ? between(random, 2, 6) : 1;
      const drawn = Array.from({ length: count }, () =>
        anyCommand(run, random, pick(random, tags)),
      );
      const results = await connection.send(drawn.map(([words]) => words));
      for (const [i, [[name], intent]] of drawn.entries())
        history.record(run, id, { ...intent, mayBeOld: readsOld && name === 'GET' }, results[i]);
    });
  },
};

/** A node that lags meets these first: they never wait for a write of their own. */
export const readers: Feature = {
  name: 'readers',
  chance: 0.6,
  weight: 3,
  fits: keepsLastingKeys,
  check,
  run(run, random) {
    const history = run.state(newHistory);
    const id = ++history.clients;
    const connection = new Connection(run, random);
    const tags = someTags(random);
    return repeat(run, random, 200, async () => {
      const key = counterKey(run, pick(random, tags));
      history.record(run, id, { kind: 'get-counter', key }, await connection.call('GET', key));
    });
  },
};

/** Reads on every node right after an operator's change, while some have not heard of it yet. */
export const sweep: Feature = {
  name: 'sweep',
  chance: 0.5,
  fits: keepsLastingKeys,
  check,
  async run(run, random) {
    const history = run.state(newHistory);
    let running = 0;
    const read = async (node: Node): Promise<void> => {
      running++;
      const id = ++history.clients;
      const connection = new Connection(run, random, { node });
      const keys = TAGS.map((tag) => counterKey(run, tag));
      const results = await connection.send(keys.map((key) => ['GET', key]));
      connection.close();
      for (const [i, key] of keys.entries())
        if (!node.isForeign) history.record(run, id, { kind: 'get-counter', key }, results[i]);
      running--;
    };
    run.afterChange.push(() => {
      for (const node of run.fleet.nodes)
        if (node.isVoter && !run.isEnding) run.tasks.spawn(() => read(node));
    });
    while (!run.isEnding || running > 0) await run.sleep(100);
  },
};

/** Commands that do more in a transaction than change keys. */
function extra(random: Prng): Words {
  const n = random.below(1000);
  const library = `#!lua name=l${n % 3}\nredis.register_function('in_l${n % 3}', function() return ${n} end)`;
  return pick(random, [
    ['SCRIPT', 'LOAD', `return ${n}`],
    ['FUNCTION', 'LOAD', 'REPLACE', library],
    ['PUBLISH', 'news', `${n}`],
    ['SELECT', '0'],
    ['TIME'],
  ]);
}

/** The result of a transaction, and the reply to its first command. */
function ofTransaction(results: readonly Result[]): [Result, unknown] {
  const [multi, exec] = [results[0], results.at(-1) as Result];
  // Without MULTI, its commands were on their own.
  if (multi.error !== '') return [{ ...exec, kind: 'unknown', isAnswered: false }, null];
  if (exec.kind === 'done' && exec.value === null) return [{ ...exec, kind: 'refused' }, null];
  return [exec, Array.isArray(exec.value) ? exec.value[0] : null];
}

export const transactions: Feature = {
  name: 'transactions',
  chance: 0.6,
  weight: 2,
  fits: keepsLastingKeys,
  check,
  run(run, random) {
    const history = run.state(newHistory);
    const id = ++history.clients;
    const connection = new Connection(run, random);
    const tags = someTags(random);
    const extras = pick(random, [0, 0.3, 1]);
    return repeat(run, random, 200, async () => {
      const key = counterKey(run, pick(random, tags));
      const more = random.chance(extras) ? [extra(random)] : [];
      const results = await connection.send([['MULTI'], ['INCR', key], ...more, ['EXEC']]);
      history.record(run, id, { kind: 'incr', key }, ...ofTransaction(results));
    });
  },
};

/** Increments by WATCH, GET and a transaction. */
export const watchers: Feature = {
  name: 'watchers',
  chance: 0.4,
  fits: keepsLastingKeys,
  check,
  run(run, random) {
    const history = run.state(newHistory);
    const id = ++history.clients;
    const connection = new Connection(run, random);
    const tags = someTags(random);
    return repeat(run, random, 150, async () => {
      const key = counterKey(run, pick(random, tags));
      const [watch, get] = await connection.send([
        ['WATCH', key],
        ['GET', key],
      ]);
      if (random.chance(0.3)) await run.sleep(random.below(300));
      if (watch.error !== '' || get.error !== '' || !connection.isOpen) return connection.close();
      const value = String(Number(get.value) + 1);
      const [result] = ofTransaction(
        await connection.send([['MULTI'], ['SET', key, value], ['EXEC']]),
      );
      history.record(run, id, { kind: 'incr', key }, result, value);
      if (result.kind !== 'done') connection.close();
    });
  },
};
