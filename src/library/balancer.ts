/**
 * The load balancer behind the URL of several nodes. It is a process of its own, so that it works while
 * the host is blocked, as in `execSync('redis-cli …')`. It ends with the host.
 */
import { once } from 'node:events';
import * as net from 'node:net';
import type { BalancerOrder, BalancerReport } from './balancer-process.ts';

/** The ports of the running nodes, the preferred one first. */
let targets: readonly number[] = [];

function report(message: BalancerReport): void {
  process.send?.(message, () => {});
}

/** Connects the client to the first node that accepts. */
function forward(client: net.Socket, [target, ...others]: readonly number[]): void {
  if (target === undefined || client.localAddress === undefined || client.destroyed) {
    client.destroy();
    return;
  }
  // A client of another machine must not look local to the node, which trusts those more.
  const host = client.localAddress;
  const node = net.connect({ host, port: target, noDelay: true, allowHalfOpen: true });
  const tryNext = (): void => forward(client, others);
  client.once('close', () => node.destroy());
  node.once('error', tryNext).once('connect', () => {
    node.off('error', tryNext).on('error', () => client.destroy());
    client.pipe(node).pipe(client);
  });
}

process.once('message', (order: BalancerOrder) => void listen(order.bind));
process.on('message', (order: BalancerOrder) => {
  targets = order.targets;
  // Between two immediates, the event loop reads all sockets.
  setImmediate(() => setImmediate(report, { kind: 'routing' }));
});
process.on('disconnect', () => process.exit(0));
if (!process.connected) process.exit(0);

async function listen(bind: readonly string[]): Promise<void> {
  for (const address of bind) {
    const host = address.replace(/^-/, '').replace(/^\*$/, '0.0.0.0').replace('::*', '::');
    const listener = net.createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
      client.on('error', () => {});
      forward(client, targets);
    });
    listener.on('error', () => {});
    listener.listen({ host, port: Number(process.argv[2]), ipv6Only: host.includes(':') });
    try {
      await once(listener, 'listening');
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      if (!address.startsWith('-')) return report({ kind: 'failed', code, text: message });
    }
  }
  report({ kind: 'listening' });
}
