/** Libraries that need JSON, search and Bloom filters work on, at a surviving node, while leaders die. */
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { admin } from '../../../support/admin-fixture.ts';
import { RealCluster } from '../../../support/real-cluster.ts';
import { FAILOVERS, Faults, progress, report, threeNodes } from '../../failover/faults.ts';
import { articles, secondStart } from './full-text.ts';
import { saver, shallowSaver, store } from './langgraph.ts';
import { moduleCalls } from './node-redis.ts';
import type { Program } from './program.ts';
import { repository } from './redis-om.ts';

/** The slowest programs and three groups take minutes of CPU time, so only `make apps` runs them. */
const IS_FULL = process.env['FULL'] === 'yes';

const PROGRAMS: Readonly<Record<string, Program>> = {
  ...(IS_FULL && { RedisSaver: saver, RedisStore: store }),
  ShallowRedisSaver: shallowSaver,
  'redis-om with JSON': repository('JSON'),
  'redis-om with hashes': repository('HASH'),
  'node-redis with RESP2': moduleCalls(2),
  'node-redis with RESP3': moduleCalls(3),
  'full text with node-redis': articles,
  'a second start': secondStart,
};

const PAUSE_MS = IS_FULL ? 20 : 200;
const timeout = 300_000 + FAILOVERS * 120_000;

t.setTimeout(2 * timeout);

/** A program ends with its first error, because each round builds on the last. */
async function throughKills(t: Test, port: number, faults: readonly Faults[]): Promise<void> {
  const workers = [];
  for (const [name, start] of Object.entries(PROGRAMS))
    workers.push({ name, round: await start(t, `redis://127.0.0.1:${port}`), rounds: 0 });
  let isRunning = true;
  const loops = Promise.all(
    workers.map(async (worker) => {
      for (; isRunning; await sleep(PAUSE_MS)) {
        await worker.round(worker.rounds + 1).catch((cause) => {
          throw new Error(`${worker.name}, round ${worker.rounds + 1}: ${cause.message}`, {
            cause,
          });
        });
        worker.rounds++;
      }
    }),
  );
  // The failure is reported where the test next waits for the programs.
  loops.catch(() => {});
  const working = () =>
    Promise.race([loops, progress('every program', () => workers.map(({ rounds }) => rounds), 3)]);
  try {
    await working();
    for (let kill = 0; kill < FAILOVERS * faults.length; kill++) {
      await faults[kill % faults.length].kill();
      await working();
    }
  } finally {
    isRunning = false;
    report(
      t,
      faults[0],
      workers.map(({ name, rounds }) => `${name}: ${rounds} rounds`),
    );
  }
  await t.resolves(loops, 'no program meets an error or a wrong answer');
}

t.test('one group', { timeout }, async (t) => {
  const cluster = await threeNodes(t, 'yes');
  const node = await cluster.follower();
  await throughKills(t, node.port, [new Faults(cluster, [node])]);
  await t.resolves(cluster.digest(), 'all nodes hold the same');
});

async function onThreeGroups(t: Test): Promise<void> {
  const cluster = await threeNodes(t, 'no');
  const node = await cluster.follower();
  const faults = [new Faults(cluster, [node])];
  while (faults.length < 3) {
    const group = await RealCluster.unformed(3, ['--cluster-enabled', 'yes']);
    t.teardown(() => group.stop());
    const addresses = [node.port, ...group.ports].map((port) => `127.0.0.1:${port}`);
    t.match((await admin(['cluster', 'balance', ...addresses])).out, /moved [\d,]+ slots/);
    faults.push(new Faults(group));
  }
  await throughKills(t, node.standalonePort, faults);
}

if (IS_FULL) t.test('the standalone port of three groups', { timeout }, onThreeGroups);
