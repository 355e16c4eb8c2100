/**
 * The load balancer behind the URL of several nodes. It is a process of its own, so that it works while
 * the host is blocked, as in `execSync('redis-cli …')`. It ends with the host.
 */
import * as net from 'node:net';
import type { BalancerOrder, BalancerReport } from './balancer-process.ts';
import { LOOPBACK } from './ports.ts';

/** The ports of the running nodes, the preferred one first. */
let targets: readonly number[] = [];

function report(message: BalancerReport): void {
  process.send?.(message, () => {});
}

/** Connects the client to the first node that accepts. */
function forward(client: net.Socket, [target, ...others]: readonly number[]): void {
  if (target === undefined || client.destroyed) {
    client.destroy();
    return;
  }
  const node = net.connect({ host: LOOPBACK, port: target, noDelay: true, allowHalfOpen: true });
  const tryNext = (): void => forward(client, others);
  client.once('close', () => node.destroy());
  node.once('error', tryNext).once('connect', () => {
    node.off('error', tryNext).on('error', () => client.destroy());
    client.pipe(node).pipe(client);
  });
}

process.on('message', (order: BalancerOrder) => {
  targets = order.targets;
  report({ kind: 'routing' });
});
process.on('disconnect', () => process.exit(0));
if (!process.connected) process.exit(0);

const listener = net.createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
  client.on('error', () => {});
  forward(client, targets);
});
listener.on('error', ({ code = '', message }: NodeJS.ErrnoException) => {
  if (!listener.listening) report({ kind: 'failed', code, text: message });
});
listener.listen(Number(process.argv[2]), LOOPBACK, () => report({ kind: 'listening' }));
