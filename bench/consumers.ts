import { setTimeout as sleep } from 'node:timers/promises';
import { RespClient } from '../test/support/resp-client.ts';
import { type Peer, startBalsa, startRedis } from './compare/peers.ts';
import { costOf } from './compare/sides.ts';

/**
 * CPU time of a server while many consumers of one group block in XREADGROUP: for all to start
 * waiting, for each XADD that serves one, and for each XACK with XDEL. CONSUMERS=2000.
 */
const CONSUMERS: number = Number(process.env['CONSUMERS'] ?? 2000);
const ENTRIES: number = Math.ceil(CONSUMERS / 10);
const POLL_MS = 100;

async function measure(peer: Peer): Promise<void> {
  const { client } = peer;
  await client.ok('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
  const consumers: RespClient[] = [];
  while (consumers.length < CONSUMERS) consumers.push(await RespClient.connect(peer.port));
  // Accepting the connections is not measured.
  await Promise.all(consumers.map((consumer) => consumer.ok('PING')));
  const { leader: waiting } = await costOf({ pids: [peer.pid] }, async () => {
    for (const [i, consumer] of consumers.entries()) {
      consumer.send('XREADGROUP', 'GROUP', 'g', `c${i}`, 'BLOCK', '0', 'STREAMS', 's', '>');
    }
    while (Number((await client.info('clients'))['blocked_clients']) < CONSUMERS)
      await sleep(POLL_MS);
    // A write is answered after all earlier ones are applied.
    await client.ok('INCR', 'fence');
  });
  const { leader: adding } = await costOf({ pids: [peer.pid] }, async () => {
    for (let i = 1; i <= ENTRIES; i++) await client.ok('XADD', 's', `${i}`, 'f', 'v');
  });
  const { leader: finishing } = await costOf({ pids: [peer.pid] }, async () => {
    for (let i = 1; i <= ENTRIES; i++) {
      if ((await client.ok('XACK', 's', 'g', `${i}`)) !== 1)
        throw new Error(`Entry ${i} was not delivered`);
      await client.ok('XDEL', 's', `${i}`);
    }
  });
  console.log(
    `${peer.name}: ${CONSUMERS} consumers start waiting in ${(waiting / 1000).toFixed(0)} ms of CPU; ` +
      `XADD ${(adding / 1000 / ENTRIES).toFixed(2)} ms; XACK and XDEL ${(finishing / 1000 / ENTRIES).toFixed(2)} ms`,
  );
  for (const connection of [client, ...consumers]) connection.close();
  await peer.stop();
}

await measure(await startBalsa());
await measure(await startRedis({ logging: true }));
