/** Programs that take the cluster for one Redis: they list and flush all keys, cache, and change settings. */
import { Connection } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { hasStandalonePort, isAboveFirstLevel, keepsLastingKeys, levelOf } from '../settings.ts';
import { repeat } from './pace.ts';

/** No other client uses it. */
const DATABASE = '15';
const greeting = () => [['SELECT', DATABASE]];
/** Milliseconds without a fault in which an invalidation or a setting must arrive. */
const NOTICE = 3000;
const DELAYS = ['outage', 'lag', 'slow-disk', 'full-disk', 'full-log', 'no-holder'] as const;

const eraOf = (run: Run): string => TAGS.map((tag) => run.keys.prefix(tag)).join();

/** The names that a whole SCAN returns; null if a call fails. */
async function scanAll(connection: Connection, count: number): Promise<string[] | null> {
  const found: string[] = [];
  for (let cursor = ''; cursor !== '0'; ) {
    const { error, value } = await connection.call('SCAN', cursor || '0', 'COUNT', `${count}`);
    if (error !== '') return null;
    cursor = value[0];
    found.push(...value[1]);
  }
  return found;
}

/** KEYS, SCAN, DBSIZE and RANDOMKEY see every key that it has written, and none that it has flushed. */
export const standaloneKeys: Feature = {
  name: 'standalone-keys',
  chance: 0.25,
  fits: (draft) => hasStandalonePort(draft) && keepsLastingKeys(draft),
  async run(run, random) {
    const connection = new Connection(run, random, { isStandalone: true, greeting });
    let sure = new Set<string>();
    /** A command without a reply may run at any later time. */
    const possible = new Set<string>();
    const unanswered = new Set<string>();
    const flushed: string[] = [];
    let mayFlushLater = false;
    let era = eraOf(run);
    let count = 0;
    const judge = (what: string, isRight: boolean, found: unknown): void => {
      run.count('looks at all keys');
      if (!isRight && era === eraOf(run))
        run.fail('history', `${what} gives ${found}, after writes of ${[...sure]}`);
    };
    const listed = (what: string, found: readonly string[]): void => {
      const isWhole = [...sure].every((key) => found.includes(key));
      judge(what, isWhole && found.every((key) => possible.has(key)), found);
    };
    const write = async (): Promise<void> => {
      const key = `${run.keys.prefix(pick(random, TAGS))}all${count++}`;
      possible.add(key);
      const { value, kind, isAnswered } = await connection.call('SET', key, '1');
      if (value === 'OK' && !mayFlushLater) sure.add(key);
      if (kind === 'unknown' && !isAnswered) unanswered.add(key);
    };
    const flush = async (): Promise<void> => {
      const { value, kind, error, isAnswered } = await connection.call('FLUSHDB');
      mayFlushLater ||= kind === 'unknown' && !isAnswered;
      if (!error.startsWith('TRYAGAIN')) sure = new Set();
      if (value !== 'OK' || era !== eraOf(run)) return;
      for (const key of possible)
        if (!unanswered.has(key) && possible.delete(key)) flushed.push(key);
    };
    const look = async (name: string): Promise<void> => {
      const { error, value } = await connection.call(name, ...(name === 'KEYS' ? ['*'] : []));
      if (error !== '') return;
      if (name === 'KEYS') listed(name, value);
      else if (name === 'DBSIZE') judge(name, sure.size <= value && value <= possible.size, value);
      else judge(name, value === null ? sure.size === 0 : possible.has(value), value);
    };
    await repeat(run, random, 40, async () => {
      if (era !== eraOf(run)) {
        [era, sure] = [eraOf(run), new Set()];
        // A lost group may come back from a backup that was taken before a flush.
        for (const key of flushed) if (!run.keys.isCurrent(key)) possible.add(key);
      }
      const choice = random.below(20);
      if (choice < 11) await write();
      else if (choice < 13) await flush();
      else if (choice < 18) await look(pick(random, ['KEYS', 'DBSIZE', 'RANDOMKEY']));
      else {
        const found = await scanAll(connection, pick(random, [1, 100]));
        if (found !== null) listed('SCAN', found);
      }
    });
    connection.close();
  },
};

export async function inTime(run: Run, isDone: () => boolean): Promise<boolean> {
  const since = run.now;
  while (!isDone() && run.now < run.conditions.elapsed(DELAYS, since, NOTICE)) await run.sleep(20);
  return isDone();
}

/** A cached key that another connection changes is invalidated, unless a connection of the cache ends. */
export const standaloneCache: Feature = {
  name: 'standalone-cache',
  chance: 0.25,
  fits: (draft) => hasStandalonePort(draft) && isAboveFirstLevel(draft),
  async run(run, random) {
    const cached = new Set<string>();
    const push = ({ items: [, keys] }) => {
      for (const key of Array.isArray(keys) ? keys : [...cached]) cached.delete(key);
    };
    const hello = () => [['HELLO', '3']];
    const [reader, listener, writer] = [0, 1, 2].map(
      () =>
        new Connection(run, random, { isStandalone: true, greeting: hello, push, client: 'cache' }),
    );
    await repeat(run, random, 100, async () => {
      const { value: id, node } = await listener.call('CLIENT', 'ID');
      const options = [
        ...(random.chance(0.5) ? ['REDIRECT', `${id}`] : []),
        ...(random.chance(0.3) ? ['BCAST', 'PREFIX', '{'] : []),
      ];
      if (typeof id !== 'number') return;
      const [, on] = await reader.send([
        ['CLIENT', 'TRACKING', 'OFF'],
        ['CLIENT', 'TRACKING', 'ON', ...options],
      ]);
      const numbers = [reader.number, listener.number];
      const isBroken = () =>
        [reader, listener].some((one, i) => !one.isOpen || one.number !== numbers[i]) ||
        [node, on.node].some(({ isServing }) => !isServing);
      const key = `${run.keys.prefix(pick(random, TAGS))}cached`;
      cached.add(key);
      if (on.value !== 'OK' || (await reader.call('GET', key)).error !== '') return;
      await run.rest(random.below(500));
      if ((await writer.call('SET', key, `${run.now}`)).value !== 'OK') return;
      const isSettled = () => !cached.has(key) || isBroken() || !run.keys.isCurrent(key);
      // A machine that has died silently leaves its connections open until they are used.
      if (!(await inTime(run, isSettled)))
        await Promise.all([reader, listener].map((one) => one.call('PING')));
      if (isSettled()) run.count('invalidations');
      else
        run.fail(
          'history',
          `${key} stays in a cache at ${on.node.name} (${options}, ${node.name})`,
        );
    });
    for (const connection of [reader, listener, writer]) connection.close();
  },
};

/** CONFIG SET on the standalone port ends up on every member, also on those that were away or are new. */
export const standaloneSettings: Feature = {
  name: 'standalone-settings',
  chance: 0.25,
  fits: (draft) => hasStandalonePort(draft) && levelOf(draft) > 2,
  async run(run, random) {
    const connection = new Connection(run, random, { isStandalone: true, client: 'configuration' });
    await repeat(run, random, 500, async () => {
      const value = `${1000 + random.below(1000)}`;
      const words = pick(random, [
        ['CONFIG', 'SET', 'acllog-max-len', value],
        ['CLIENT', 'LIST'],
      ]);
      if ((await connection.call(...words)).error === '') run.count('commands for all nodes');
    });
    connection.close();
  },
  async check(run) {
    const members = () => run.fleet.nodes.filter(({ isVoter, isWitness }) => isVoter && !isWitness);
    const values = () => members().map(({ server }) => server?.settings.acllogMaxLen);
    if (!(await run.tasks.until(() => new Set(values()).size === 1, 20_000)))
      run.fail(
        'recovery',
        `acllog-max-len differs: ${members().map(({ name }) => name)} have ${values()}`,
      );
  },
};
