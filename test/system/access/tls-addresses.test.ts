import { rmSync } from 'node:fs';
import t from 'tap';
import { freePort, RealCluster } from '../../support/real-cluster.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';
import { TestCertificates } from '../../support/test-certificates.ts';

t.setTimeout(120_000);

t.test('redirects and Sentinel events name the TLS port to TLS clients only', async (t) => {
  const certificates = await TestCertificates.create();
  const cluster = await RealCluster.unformed(0);
  t.teardown(async () => {
    await cluster.stop();
    rmSync(certificates.folder, { recursive: true, force: true });
  });
  const [firstTls, secondTls, sentinel] = [await freePort(), await freePort(), await freePort()];
  const options = [...certificates.options(), '--raft.pubsub', 'leader', '--tls-port'];
  const first = await cluster.newcomer([...options, `${firstTls}`]);
  const second = await cluster.newcomer([
    ...options,
    `${secondTls}`,
    '--raft.sentinel-port',
    `${sentinel}`,
  ]);
  await Promise.all([first.start(), second.start()]);
  await first.call('RAFT.CLUSTER', 'INIT');
  await second.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${first.port}`);
  await cluster.voting(2);

  const switches: (() => Promise<unknown>)[] = [];
  for (const [tls, from, to] of [
    [null, first.port, second.port],
    [certificates.client('node'), firstTls, secondTls],
  ] as const) {
    const client = await RespClient.connect(to, '127.0.0.1', tls);
    for (const words of [
      ['RAFT.NODE', 'REMOVE', '1'],
      ['SUBSCRIBE', 'news'],
    ]) {
      t.equal(replyText(await client.call(...words)), `MOVED 0 127.0.0.1:${from}`);
    }
    client.close();
    const subscriber = await RespClient.connect(sentinel, '127.0.0.1', tls);
    t.teardown(() => subscriber.close());
    await subscriber.ok('SUBSCRIBE', '+switch-master');
    const message = subscriber.next();
    const text = `mymaster 127.0.0.1 ${from} 127.0.0.1 ${to}`;
    switches.push(async () => t.same(await message, ['message', '+switch-master', text]));
  }
  await first.call('RAFT.TRANSFER_LEADER');
  for (const check of switches) await check();
});
