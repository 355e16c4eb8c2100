import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { eventually, freePort, RealCluster } from '../../support/real-cluster.ts';
import { replyText } from '../../support/resp-client.ts';

t.test('LATENCY DOCTOR and the metrics name causes with default settings', async (t) => {
  const httpPort = await freePort();
  const cluster = await RealCluster.start(1, ['--http-port', `${httpPort}`]);
  t.teardown(() => cluster.stop());
  const node = await cluster.leader();
  const doctor = async (): Promise<string> => replyText(await node.call('LATENCY', 'DOCTOR'));
  const provoke = (finding: RegExp, act: () => Promise<unknown>): Promise<string> =>
    eventually(`${finding}`, async () => {
      await act();
      return finding.exec(await doctor())?.[0];
    });

  const slow = await provoke(/\* command: .*\(EVAL\).*/, () =>
    node.call('EVAL', 'for i = 1, 2e7 do end', '0'),
  );
  t.match(slow, 'SLOWLOG GET');
  const stopped = await provoke(/\* blocked: .*/, async () => {
    node.pause();
    await sleep(500);
    node.proceed();
  });
  t.match(stopped, 'paused');

  t.same(await node.call('LATENCY', 'LATEST'), []);
  t.equal(await node.call('LATENCY', 'RESET'), 0);
  t.notMatch(await doctor(), /EVAL/);
  const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
  t.match(metrics, /^balsa_long_turns_total\{cause="command"\} [1-9]/m);
  t.match(metrics, /^balsa_long_turn_seconds_total\{cause="slot-move"\} 0$/m);
});
