import { execFileSync, spawnSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { inCheckout } from '../test/checkout.ts';
import { RealCluster, type RealNode, SERVER } from '../test/support/real-cluster.ts';
import { countFrom } from './compare/sides.ts';
import { percentile } from './kit/statistics.ts';
import { cpuSeconds } from './kit/usage.ts';
import { steadyWrites } from './loads/steady/writes.ts';

/**
 * Overwrites 10 MB on two new clusters of three nodes with default settings. One has a dead follower, and the
 * other a follower behind a thin link. Both run at once, so that the machine disturbs them alike. Latency
 * counts from when a write was due, without a warm-up. It runs in a network namespace, and needs `tc`.
 * TIME=70 seconds, RATE=5 MB a second, MBITS=3, SERVER=path/to/balsa-server.
 */
const BAR = 0.9;
const TIME: number = countFrom('TIME', 70);
const VALUE_BYTES = 10_000;
const LOAD = {
  perSecond: (countFrom('RATE', 5) * 1e6) / VALUE_BYTES,
  connections: 8,
  keys: 1000,
  valueBytes: VALUE_BYTES,
};
const CATCH_UP_MS = 120_000;
const UNSHARE = ['--net', '--map-root-user'];

/** Limits all that is sent to this node's port. */
function throttle({ port }: RealNode): void {
  for (const line of [
    'qdisc add dev lo root handle 1: htb',
    `class add dev lo parent 1: classid 1:1 htb rate ${countFrom('MBITS', 3)}mbit`,
    'qdisc add dev lo parent 1:1 bfifo limit 100kb',
    `filter add dev lo parent 1: protocol ip u32 match ip dport ${port} 0xffff flowid 1:1`,
  ])
    execFileSync('tc', line.split(' '));
}

/** Returns the MB a second that were acknowledged. */
async function measure(kind: 'dead' | 'slow', cluster: RealCluster): Promise<number> {
  const [leader, follower] = [await cluster.leader(), await cluster.follower()];
  if (kind === 'dead') await follower.stop('SIGKILL');
  else throttle(follower);
  const writes = steadyWrites(leader.port, LOAD);
  const cpu = cpuSeconds(leader.pid);
  writes.start();
  await sleep(TIME * 1000);
  writes.stop();
  const stopped = performance.now();
  const sorted = writes.between(0, stopped);
  const hasErrors = writes.errors.size > 0 || writes.interruptions > 0;
  const rate = (writes.answered * VALUE_BYTES) / 1e6 / TIME;
  const [p99, longest] = [0.99, 1].map((share) => percentile(sorted, share).toFixed(0));
  console.log(
    `${kind}: ${rate.toFixed(2)} MB/s, cold p99 ${p99} ms, longest ${longest} ms, ` +
      `${(cpuSeconds(leader.pid) - cpu).toFixed(1)} s of the leader's CPU${hasErrors ? ', ERRORS' : ''}`,
  );
  if (hasErrors) process.exitCode = 1;
  if (kind === 'slow') {
    await sleep(1000);
    const status = ['cluster', 'status', `127.0.0.1:${leader.port}`];
    spawnSync(inCheckout('bin/balsa-admin'), status, { stdio: 'inherit' });
    const outcome = await cluster.converged(CATCH_UP_MS).then(
      () => 'caught up',
      () => 'NOT caught up',
    );
    console.log(
      `${outcome} ${Math.round((performance.now() - stopped) / 1000)} s after the writes`,
    );
  }
  await cluster.stop();
  return rate;
}

// Only in a new namespace is not even the loopback interface up.
if (Object.keys(networkInterfaces()).length === 0) {
  execFileSync('ip', ['link', 'set', 'lo', 'mtu', '1500', 'up']);
  const start = () => RealCluster.start(3, [], null, process.env['SERVER'] ?? SERVER);
  const [one, other] = [await start(), await start()];
  const [dead, slow] = await Promise.all([measure('dead', one), measure('slow', other)]);
  const share = slow / dead;
  console.log(
    `slow beside dead: ${share.toFixed(2)}, bar ${BAR} ${share >= BAR ? 'ok' : 'MISSED'}`,
  );
} else if (
  spawnSync('unshare', [...UNSHARE, ...'tc qdisc add dev lo root htb'.split(' ')]).status !== 0
) {
  console.log('Skipped: it needs a network namespace, and tc with htb');
} else {
  process.exitCode =
    spawnSync('unshare', [...UNSHARE, ...process.argv], { stdio: 'inherit' }).status ?? 1;
}
