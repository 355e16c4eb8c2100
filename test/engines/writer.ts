/**
 * A client that runs in a pod, and so imports only Node's modules. It writes numbered keys over several
 * connections, and answers each JSON line on its standard input with one on its standard output.
 */
import net from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';

export interface Target {
  readonly host: string;
  readonly user: string;
  readonly password: string;
  /** With a CA certificate, connections use TLS. */
  readonly ca?: string;
  readonly isPaused?: boolean;
}

/** Since the last report, except that `lost` covers all writes ever acknowledged. */
export interface Report {
  readonly writes: number;
  readonly lost: number;
  /** The longest time in ms for which one connection, reconnects included, got no write acknowledged. */
  readonly gap: number;
  readonly errors: Readonly<Record<string, number>>;
}

const CONNECTIONS = 4;
const CONNECT_MS = 1000;
const REPLY_MS = 10_000;
const PAUSE_MS = 50;

let target: Target | undefined;
let tally = { writes: 0, gap: 0, errors: {} as Record<string, number> };
let sequence = 0;
const acknowledged: number[] = [];
const lastAt: number[] = Array(CONNECTIONS).fill(0);

/** Runs `use` with a function for commands whose reply is one line. */
async function connected(
  { host, user, password, ca }: Target,
  use: (call: (command: string) => Promise<string>) => Promise<void>,
): Promise<void> {
  const socket = ca
    ? tls.connect({ host, port: 6379, ca, servername: 'localhost' })
    : net.connect(6379, host);
  socket.setTimeout(CONNECT_MS, () => socket.destroy(new Error('timeout')));
  socket.on('connect', () => socket.setTimeout(REPLY_MS));
  const reader = createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY });
  reader.on('error', () => {});
  socket.on('error', () => {});
  const lines = reader[Symbol.asyncIterator]();
  const call = async (command: string): Promise<string> => {
    socket.write(`${command}\r\n`);
    const { value = '-closed' } = await lines.next();
    if (value.startsWith('-')) throw new Error(value.slice(1));
    return value;
  };
  try {
    await call(`AUTH ${user} ${password}`);
    await use(call);
  } finally {
    socket.destroy();
  }
}

async function write(connection: number): Promise<void> {
  for (; ; await sleep(PAUSE_MS)) {
    const mine = target;
    if (mine === undefined || mine.isPaused) {
      lastAt[connection] = performance.now();
      continue;
    }
    await connected(mine, async (call) => {
      for (; target === mine; await sleep(PAUSE_MS)) {
        const number = sequence++;
        await call(`SET key:${number} ${number}`);
        acknowledged.push(number);
        tally.writes++;
        tally.gap = Math.max(tally.gap, performance.now() - lastAt[connection]);
        lastAt[connection] = performance.now();
      }
    }).catch((error) => {
      const kind = error.code ?? error.message.slice(0, 60);
      tally.errors[kind] = (tally.errors[kind] ?? 0) + 1;
    });
  }
}

async function countLost(from: Target): Promise<number> {
  const unchecked = [...acknowledged];
  let lost = 0;
  const check = async (call: (command: string) => Promise<string>): Promise<void> => {
    while (unchecked.length > 0) {
      const replies = await Promise.all(unchecked.splice(-200).map((n) => call(`EXISTS key:${n}`)));
      lost += replies.filter((reply) => reply !== ':1').length;
    }
  };
  await Promise.all(Array.from({ length: 16 }, () => connected(from, check)));
  return lost;
}

async function report(from: Target): Promise<Report> {
  const lost = await countLost(from);
  const { writes, gap, errors } = tally;
  tally = { writes: 0, gap: 0, errors: {} };
  const open = performance.now() - Math.min(...lastAt);
  return { writes, lost, gap: Math.round(Math.max(gap, open)), errors };
}

for (let connection = 0; connection < CONNECTIONS; connection++) void write(connection);
for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  if (request !== 'report') target = { ...target, ...request };
  const answer = request === 'report' && target ? await report(target) : {};
  process.stdout.write(`${JSON.stringify(answer)}\n`);
}
process.exit(0);
