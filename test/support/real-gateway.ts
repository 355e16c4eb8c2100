import { rmSync } from 'node:fs';
import type { Test } from 'tap';
import { freePort, RealNode, temporaryFolder } from './real-cluster.ts';

/** Prepares a gateway of the nodes at `ports`, in an empty folder. It ends with `t`. */
export async function newGateway(t: Test, ports: readonly number[]): Promise<RealNode> {
  const gateway = new RealNode(await freePort(), temporaryFolder('gateway'));
  const addresses = ports.map((port) => `127.0.0.1:${port}`).join(' ');
  gateway.words = ['--port', `${gateway.port}`, '--gateway', addresses];
  t.teardown(async () => {
    if (!t.passing()) console.error(`== gateway ${gateway.port}\n${gateway.log.slice(-3000)}`);
    await gateway.stop('SIGKILL');
    rmSync(gateway.dir, { recursive: true, force: true });
  });
  return gateway;
}

/** Starts such a gateway with the default settings, and waits until it serves. */
export async function startGateway(t: Test, ports: readonly number[]): Promise<RealNode> {
  const gateway = await newGateway(t, ports);
  await gateway.start();
  return gateway;
}
