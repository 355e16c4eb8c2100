import t from 'tap';
import { start } from '../../../src/library/start.ts';
import { RespClient } from '../../support/resp-client.ts';
import { call } from './calls.ts';

t.setTimeout(120_000);

t.test('with three nodes, a test can kill and restart the leader', async (t) => {
  await using server = await start({ nodes: 3, 'raft.election-hold': 20_000 });
  const client = await RespClient.connect(server.port, server.host);
  t.teardown(() => client.close());
  t.equal(await client.ok('INCR', 'n'), 1);
  for (const node of server.nodes) t.match(await call(node, 'INFO', 'replication'), 'role:master');

  const old = await server.leader();
  await old.kill();
  t.equal(old.pid, undefined);
  t.equal(await client.ok('INCR', 'n'), 2, 'an open connection survives');
  t.equal(await call(server, 'INCR', 'n'), 3, 'the URL leads to a node that runs');
  const next = await server.leader();
  t.not(next, old);

  await next.kill();
  await t.rejects(server.leader(), { code: 'NO_MAJORITY' });
  await old.restart();
  t.equal(await call(old, 'INCR', 'n'), 4, 'the restarted node serves at its old URL');
});
