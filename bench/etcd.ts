import { randomBytes } from 'node:crypto';
import { Redis } from 'ioredis';
import { etcdClient, etcdVersion, syncedEtcd } from './compare/etcd-cluster.ts';
import { type Ratio, recordRatios } from './compare/ratios.ts';
import { costOf, countFrom, SCALE, type Side, syncedBalsa } from './compare/sides.ts';
import { median } from './kit/statistics.ts';

/**
 * Three balsa nodes beside three of etcd, which gives the same guarantee: writes are synced on a
 * majority, and reads are linearizable. Clients (ioredis and etcd3) run in this process, each with its
 * own connection to the leader and one request at a time. gRPC costs the client more, which lowers etcd's
 * rate where they share cores, so the servers' CPU time is the fairer figure.
 * SCALE=10 (keys), ROUNDS=3, MILLISECONDS=1000 (of a round), ONLY=part of a name, ETCD=program.
 */
const NODES = 3;
const KEYS: number = 2000 * SCALE;
const MOST_CLIENTS = 50;
const ROUNDS: number = countFrom('ROUNDS', 3);
const MILLISECONDS: number = countFrom('MILLISECONDS', 1000);

interface Client {
  put(key: string, value: Buffer): Promise<unknown>;
  get(key: string): Promise<Buffer | null>;
  close(): void;
}

interface Store {
  readonly side: Side;
  readonly clients: readonly Client[];
}

interface Load {
  readonly name: string;
  readonly kind: 'put' | 'get';
  readonly clients: number;
  readonly value: Buffer;
}

function etcdStore(side: Side): Store {
  const connect = (): Client => {
    const client = etcdClient(side.port);
    return {
      put: (key, value) => client.kv.put({ key: Buffer.from(key), value }),
      get: async (key) => {
        const { kvs } = await client.kv.range({ key: Buffer.from(key), serializable: false });
        return kvs[0]?.value ?? null;
      },
      close: () => client.close(),
    };
  };
  return { side, clients: Array.from({ length: MOST_CLIENTS }, connect) };
}

function balsaStore(side: Side): Store {
  const connect = (): Client => {
    const client = new Redis(side.port, '127.0.0.1');
    return {
      put: (key, value) => client.set(key, value),
      get: (key) => client.getBuffer(key),
      close: () => client.disconnect(),
    };
  };
  return { side, clients: Array.from({ length: MOST_CLIENTS }, connect) };
}

/** Goes through the keys until `isDone`. Returns the number of requests. */
async function drive(store: Store, load: Load, isDone: (sent: number) => boolean): Promise<number> {
  let sent = 0;
  const work = async (client: Client): Promise<void> => {
    while (!isDone(sent)) {
      const key = `key:${sent++ % KEYS}`;
      if (load.kind === 'put') await client.put(key, load.value);
      else if (!(await client.get(key))?.equals(load.value)) throw new Error(`${key} is wrong`);
    }
  };
  await Promise.all(store.clients.slice(0, load.clients).map(work));
  return sent;
}

/** Requests a second; µs of CPU per request of the leader, of all nodes, and of the clients. */
type Figures = Readonly<Record<'rate' | 'leader' | 'nodes' | 'client', number>>;

async function measure(store: Store, load: Load): Promise<Figures> {
  const end = performance.now() + MILLISECONDS;
  let requests = 0;
  const { seconds, leader, follower, client } = await costOf(store.side, async () => {
    requests = await drive(store, load, () => performance.now() > end);
  });
  return {
    rate: requests / seconds,
    leader: leader / requests,
    nodes: (leader + (NODES - 1) * follower) / requests,
    client: client / requests,
  };
}

async function compare(etcd: Store, balsa: Store, load: Load): Promise<readonly Ratio[]> {
  const rounds: (readonly [Figures, Figures])[] = [];
  for (let i = 0; i <= ROUNDS; i++) {
    rounds.push([await measure(etcd, load), await measure(balsa, load)]);
  }
  // V8 compiles during the first.
  rounds.shift();
  const both = (name: keyof Figures): string =>
    ([0, 1] as const)
      .map((side) => median(rounds.map((one) => one[side][name])).toFixed(0))
      .join(' / ');
  const ratio = (name: keyof Figures): number =>
    median(rounds.map(([theirs, ours]) => ours[name] / theirs[name]));
  const [rate, cpu] = [ratio('rate'), ratio('nodes')];
  const costs = [both('leader'), both('nodes'), cpu.toFixed(2), both('client')];
  print(load.name, [both('rate'), rate.toFixed(2), ...costs]);
  const label = load.name;
  return [
    { group: "Rate, as a multiple of etcd's", label, ratio: rate },
    { group: "CPU of three nodes, as a multiple of etcd's", label, ratio: cpu, better: 'lower' },
  ];
}

function print(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(24) + cells.map((cell) => cell.padStart(14)).join(''));
}

function loadsOf(value: Buffer): Load[] {
  const size = value.length < 1024 ? `${value.length} B` : `${value.length / 1024} KB`;
  const loads = (['put', 'get'] as const).flatMap((kind) =>
    [MOST_CLIENTS, 1].map((clients) => {
      const name = `${kind} ${size}, ${clients} client${clients === 1 ? '' : 's'}`;
      return { name, kind, clients, value };
    }),
  );
  return loads.filter(({ name }) => name.includes(process.env['ONLY'] ?? ''));
}

async function main(version: string): Promise<void> {
  const etcd = etcdStore(await syncedEtcd(NODES));
  const balsa = balsaStore(await syncedBalsa(NODES));
  try {
    console.log(`etcd ${version} / balsa, ${KEYS} keys, medians of ${ROUNDS} rounds`);
    print('load', ['a second', 'ratio', 'leader µs', 'all nodes µs', 'ratio', 'client µs']);
    for (const value of [randomBytes(64), randomBytes(2048)]) {
      const filling: Load = { name: 'filling', kind: 'put', clients: MOST_CLIENTS, value };
      for (const store of [etcd, balsa]) await drive(store, filling, (sent) => sent === KEYS);
      for (const load of loadsOf(value)) recordRatios(await compare(etcd, balsa, load));
    }
  } finally {
    for (const { clients, side } of [etcd, balsa]) {
      for (const client of clients) client.close();
      await side.stop();
    }
  }
}

const installed: string | null = etcdVersion();
if (installed !== null) await main(installed);
else console.log('Skipped: etcd is not installed. Install etcd-server, or set ETCD to the program');
