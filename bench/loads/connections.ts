/** Clients that connect, send a few commands and leave. */
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';

export interface Target {
  readonly port: number;
  /** Null: plain text. */
  readonly secureContext: tls.SecureContext | null;
  /** Commands that each connection sends first. */
  readonly login: readonly string[];
}

/** Sends a command whose reply is short enough to arrive in one piece. */
function call(socket: net.Socket, command: string): Promise<void> {
  const words = command.split(' ').map((word) => `$${word.length}\r\n${word}\r\n`);
  socket.write(`*${words.length}\r\n${words.join('')}`);
  return new Promise((resolve, reject) => {
    const closed = (): void => reject(socket.errored ?? new Error(`${command}: connection closed`));
    socket.once('close', closed).once('data', (reply: Buffer) => {
      socket.off('close', closed);
      if (reply.latin1Slice(0, 1) === '-') reject(new Error(`${command}: ${reply}`));
      else resolve();
    });
  });
}

/** Waits for each reply before the next command, as PHP's and Python's clients do. */
async function open({ port, secureContext, login }: Target, command: string): Promise<net.Socket> {
  const to = { host: '127.0.0.1', port };
  const socket = secureContext === null ? net.connect(to) : tls.connect({ ...to, secureContext });
  // `call` reports the error.
  socket.setNoDelay(true).on('error', () => {});
  await once(socket, secureContext === null ? 'connect' : 'secureConnect');
  for (const each of [...login, command]) await call(socket, each);
  return socket;
}

/** Opens a connection for each GET. Returns the sorted latencies in ms. */
export async function churn(target: Target, requests: number, clients: number): Promise<number[]> {
  const latencies: number[] = [];
  let left = requests;
  const client = async (): Promise<void> => {
    while (left-- > 0) {
      const start = performance.now();
      (await open(target, 'GET session')).destroy();
      latencies.push(performance.now() - start);
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  return latencies.sort((a, b) => a - b);
}

/** Opens all connections at once. Returns the ms until the last has the reply to its PING. */
export async function storm(target: Target, connections: number): Promise<number> {
  const start = performance.now();
  const sockets = await Promise.all(
    Array.from({ length: connections }, () => open(target, 'PING')),
  );
  const elapsed = performance.now() - start;
  for (const socket of sockets) socket.destroy();
  return elapsed;
}
