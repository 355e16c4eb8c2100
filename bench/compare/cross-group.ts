import { isError } from '../../src/resp/reply.ts';
import { OWN_STANDALONE_PORT } from '../../test/support/real-cluster.ts';
import { RespClient } from '../../test/support/resp-client.ts';
import { RealGroups } from '../../test/system/sharding/real-groups.ts';

/**
 * Commands across groups beside the same on one slot, in turns: three groups of three with fsync, through the
 * standalone port of the first group's leader, and of a follower. ROUNDS=8, LOADS='MULTI|MGET'.
 */
const ROUNDS = Number(process.env['ROUNDS'] ?? 8);
const PER_ROUND = 400;
const WORKERS = 25;
const SCRIPT = "redis.call('incr', KEYS[1]) return redis.call('decr', KEYS[2])";
/** Hash tags in the first group, in the second, and in all three. */
const PLACES = [
  ['{b}', '{b}', '{b}'],
  ['{c}', '{c}', '{c}'],
  ['{b}', '{c}', '{a}'],
];
const LOADS = {
  'MULTI, 2 keys': ([x, y]) => [['MULTI'], ['INCR', `${x}1`], ['INCR', `${y}2`], ['EXEC']],
  'MGET, 3 keys': ([x, y, z]) => [['MGET', `${x}1`, `${y}2`, `${z}3`]],
  'MSET, 3 keys': ([x, y, z]) => [['MSET', `${x}1`, '1', `${y}2`, '1', `${z}3`, '1']],
  'EVAL, 2 keys': ([x, y]) => [['EVAL', SCRIPT, '2', `${x}1`, `${y}2`]],
  LMOVE: ([x, y]) => [['LMOVE', `${y}full`, `${x}taken`, 'LEFT', 'RIGHT']],
  'BRPOP, 2nd of 3': ([x, y, z]) => [['BRPOP', `${x}empty`, `${y}full`, `${z}last`, '1']],
};

async function milliseconds(client: RespClient, commands: string[][]): Promise<number> {
  const start = performance.now();
  const reply = (await client.pipeline(commands)).at(-1);
  if (isError(reply)) throw new Error(reply.text);
  return performance.now() - start;
}

function row(name: string, cells: readonly number[], digits: number): void {
  console.log(name.padEnd(18) + cells.map((cell) => cell.toFixed(digits).padStart(13)).join(''));
}

async function compare(name: string, time: (tags: string[]) => Promise<number>): Promise<void> {
  if (!name.match(process.env['LOADS'] ?? '')) return;
  const times = PLACES.map((): number[] => []);
  // The first half compiles the code, in nine processes.
  for (let round = 0; round < 2 * ROUNDS; round++) {
    if (round === ROUNDS) for (const all of times) all.length = 0;
    for (const [i, tags] of PLACES.entries())
      for (let n = 0; n < PER_ROUND; n++) times[i].push(await time(tags));
  }
  const [own, other, across] = times.map((all) => all.sort((a, b) => a - b)[all.length >> 1]);
  row(name, [own, other, across, across / own, across / other], 2);
}

/** The least that a read of three groups can take: one GET for each, at once and not atomic. */
async function separateReads(port: number): Promise<void> {
  const clients = await Promise.all(PLACES.map(() => RespClient.connect(port)));
  await compare('3 GETs, not atomic', async (tags) => {
    const start = performance.now();
    await Promise.all([...new Set(tags)].map((tag, i) => clients[i].ok('GET', `${tag}1`)));
    return performance.now() - start;
  });
  for (const client of clients) client.close();
}

async function popsPerSecond(port: number, tags: string[]): Promise<number> {
  const clients = await Promise.all(
    Array.from({ length: WORKERS }, () => RespClient.connect(port)),
  );
  const each = (ROUNDS * PER_ROUND) / WORKERS;
  const start = performance.now();
  await Promise.all(
    clients.map(async (client) => {
      for (let i = 0; i < each; i++) await milliseconds(client, LOADS['BRPOP, 2nd of 3'](tags));
      client.close();
    }),
  );
  return (1000 * each * WORKERS) / (performance.now() - start);
}

export async function across(): Promise<void> {
  const cluster = await RealGroups.start(3, 3, [
    OWN_STANDALONE_PORT,
    '--raft.election-timeout',
    '5000',
  ]);
  const [first] = cluster.groups;
  for (const role of ['leader', 'follower']) {
    const port = first.standalonePorts[first.nodes.indexOf(await first[role]())];
    const client = await RespClient.connect(port);
    const jobs = Array.from({ length: 11 * PER_ROUND }, () => 'job');
    for (let i = 0; i < ROUNDS; i++)
      for (const tag of ['{b}', '{c}']) await client.ok('RPUSH', `${tag}full`, ...jobs);
    console.log(
      `\n${`${role}, ms`.padEnd(18)}    own group  other group       across        / own      / other`,
    );
    for (const [name, load] of Object.entries(LOADS))
      await compare(name, (tags) => milliseconds(client, load(tags)));
    await separateReads(port);
    if ('BRPOP'.match(process.env['LOADS'] ?? '')) {
      const rates = [];
      for (const tags of PLACES) rates.push(await popsPerSecond(port, tags));
      row(`BRPOP/s, ${WORKERS} clients`, rates, 0);
    }
    client.close();
  }
  await cluster.stop();
}
