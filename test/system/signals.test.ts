import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { eventually, freePort, RealNode, temporaryFolder } from '../support/real-cluster.ts';

t.setTimeout(120_000);

const folder = temporaryFolder('signals');
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

t.test('signals', async (t) => {
  const httpPort = await freePort();
  const node = new RealNode(await freePort(), folder, ['--http-port', `${httpPort}`]);
  t.teardown(() => node.stop('SIGKILL'));
  await node.start();

  await t.test('a terminal that hangs up, and SIGUSR1, change nothing', async (t) => {
    node.process?.kill('SIGHUP');
    node.process?.kill('SIGUSR1');
    await sleep(300);
    t.match(await node.call('PING'), { text: 'PONG' });
    t.notMatch(node.log, /Debugger/);
  });

  await t.test('a second signal ends a server that is busy, at once', async (t) => {
    await node.call('RAFT.CLUSTER', 'INIT');
    for (const key of ['a', 'b']) await node.call('SETRANGE', key, '11000', 'x');
    const client = await node.client();
    // Several seconds of work.
    const steps = Array.from({ length: 400 }, () => ['LCS', 'a', 'b', 'LEN']);
    const unanswered = t.rejects(
      client.pipeline([['MULTI'], ...steps, ['EXEC']]),
      'the work is cut short',
    );
    await eventually('the server to be busy', async () => {
      const response = await fetch(`http://127.0.0.1:${httpPort}/readyz`);
      return (await response.text()).startsWith('busy') || undefined;
    });
    // The system may merge two signals of one kind.
    node.process?.kill('SIGINT');
    t.equal(await node.stop('SIGTERM'), 0);
    await unanswered;
    t.match(node.log, /# Received SIG(TERM|INT) again, exiting now\n$/);
  });
});
