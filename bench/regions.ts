import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isError } from '../src/resp/reply.ts';
import { Proxies } from '../test/jepsen/hosts/proxies.ts';
import { LinkTroubles } from '../test/jepsen/links.ts';
import { REGIONS, regionOf, roundTrip } from '../test/jepsen/regions.ts';
import { infoOf, type Node } from '../test/jepsen/systems/node.ts';
import { Sharded } from '../test/jepsen/systems/sharded.ts';
import { admin } from '../test/support/admin-fixture.ts';
import { eventually } from '../test/support/real-cluster.ts';
import { RespClient } from '../test/support/resp-client.ts';
import { countFrom } from './compare/sides.ts';
import { median, percentile } from './kit/statistics.ts';

/**
 * Three groups of real nodes span three regions, with the round trips of test/jepsen/regions.ts. Each
 * prefers one region and has its keys; the second also has a reader. A client times ROUNDS=200 commands of
 * each kind without a warm-up, and PINGs over the same delayed link. Then each region is cut off for TIME=15
 * seconds while all write. It fails if an acknowledged write is lost.
 */
const ROUNDS = countFrom('ROUNDS', 200);
const TIME = countFrom('TIME', 15);

const folder = mkdtempSync(path.join(tmpdir(), 'balsa-regions-'));
const hosts = await Proxies.open(10, true);
const setup = { hosts, folder, words: [], environment: () => ({}), planted: null };
const system = new Sharded({ ...setup, isStandalone: true, leaderZone: REGIONS[0] }, 3);
const nodesIn = (region: string) => system.nodes.filter((node) => regionOf(node) === region);

function leaderIn(region: string): Promise<Node> {
  const { nodes } = system.groups[REGIONS.indexOf(region)];
  const node = nodes.find((one) => regionOf(one) === region);
  const leads = async () => (await infoOf(node, 'raft'))['raft_role'] === 'leader';
  return eventually(`${region} leads`, async () => ((await leads()) ? node : undefined), 400_000);
}

/** Prints the median, beside that of a `ping` if there is one, and returns it. */
async function time(name: string, port: number, commands: string[], ping?: number) {
  const client = await RespClient.connect(port);
  for (const greeting of ['PING', ...commands.slice(0, -1)]) await client.call(greeting);
  const times: number[] = [];
  while (times.length < ROUNDS) {
    const start = performance.now();
    const reply = await client.call(...commands.at(-1).split(' '));
    if (isError(reply)) throw new Error(`${name}: ${reply.text}`);
    times.push(performance.now() - start);
  }
  client.close();
  times.sort((a, b) => a - b);
  const ratio = ping === undefined ? '' : `, ${(median(times) / ping).toFixed(2)} round trips`;
  const p99 = percentile(times, 0.99).toFixed(1);
  console.log(`${name}: median ${median(times).toFixed(1)} ms${ratio}, cold p99 ${p99} ms`);
  return median(times);
}

async function timeRegion(region: string): Promise<void> {
  const leader = await leaderIn(region);
  const [nearest] = REGIONS.filter((other) => other !== region).sort(
    (a, b) => roundTrip(region, a) - roundTrip(region, b),
  );
  const link = hosts.entrance(leader.name, nodesIn(nearest)[0].name);
  const ping = await time(`${region}: PING to ${nearest}`, link, ['PING']);
  const neighbour = nodesIn(region).find((node) => node !== leader);
  for (const [name, { host }] of Object.entries({ leader, neighbour }))
    for (const command of [`SET ${region}:k v`, `GET ${region}:k`])
      await time(`  ${command} at the ${name}`, host.standalonePort, [command], ping);
}

/** Adds to a set in its `home`, and returns the key and the member of each acknowledged write. */
async function write(from: string, home: string, isOver: () => boolean): Promise<string[][]> {
  const client = await RespClient.connect(nodesIn(from)[0].host.standalonePort);
  const acknowledged: string[][] = [];
  while (!isOver()) {
    const words = [`${home}:set`, `${from}${performance.now()}`];
    if (!isError(await client.call('SADD', ...words))) acknowledged.push(words);
    await sleep(10);
  }
  client.close();
  return acknowledged;
}

async function cutOff(region: string): Promise<void> {
  let isOver = false;
  const writers = REGIONS.flatMap((from) => REGIONS.map((home) => write(from, home, () => isOver)));
  await sleep(1000);
  const [links, inside] = [new LinkTroubles(hosts), nodesIn(region)];
  const outside = system.nodes.filter((node) => !inside.includes(node));
  links.trouble(inside, outside, { kind: 'cut' });
  links.trouble(outside, inside, { kind: 'cut' });
  await sleep(TIME * 1000);
  hosts.shape([]);
  const healed = performance.now();
  const { host } = await leaderIn(region);
  const seconds = ((performance.now() - healed) / 1000).toFixed(1);
  isOver = true;
  const writes = (await Promise.all(writers)).flat();
  const client = await RespClient.connect(host.standalonePort);
  const found = await Promise.all(writes.map((words) => client.call('SISMEMBER', ...words)));
  client.close();
  const lost = found.filter((reply) => reply !== 1).length;
  console.log(
    `${region} cut off: ${lost} of ${writes.length} acknowledged writes lost; it leads again ${seconds} s after its return`,
  );
  if (lost > 0) process.exitCode = 1;
}

try {
  await system.start();
  await Promise.all(REGIONS.map(leaderIn));
  for (const region of REGIONS) {
    const words = `cluster keep 127.0.0.1:${hosts.hosts[0].port} --prefix ${region}: --zone ${region}`;
    const { status, error } = await admin(words.split(' '));
    if (status !== 0) throw new Error(error);
  }
  for (const region of REGIONS) await timeRegion(region);
  const { port } = system.groups[1].nodes.at(-1).host.listens;
  await time('GET b:k at a reader in a', port, ['GET b:k']);
  await time('  after READONLY', port, ['READONLY', 'GET b:k']);
  for (const region of REGIONS) await cutOff(region);
} finally {
  await Promise.all(system.nodes.map((node) => node.stop('SIGKILL')));
  hosts.close();
  rmSync(folder, { recursive: true, force: true });
}
