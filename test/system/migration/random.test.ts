/** Whatever random commands leave in a real server arrives equal: live, through its AOF, and back. */
import path from 'node:path';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { randomSequence } from '../../conformance/sequence.ts';
import { admin } from '../../support/admin-fixture.ts';
import { eventually, RealCluster, temporaryFolder } from '../../support/real-cluster.ts';
import { RespClient } from '../../support/resp-client.ts';
import { SEED } from '../../support/seed.ts';
import { PEERS, RedisProcess } from './redis-process.ts';

const SEQUENCES = 2 * Number(process.env['ROUNDS'] ?? 1);
const EQUAL = { status: 0, out: /^\d+ keys? compared, no difference/ };
/** A source sends these as they are, and their results may differ here: see docs/migrating.md. */
const RECOMPUTED = /^(sort|georadius|georadiusbymember|geosearchstore)$/;

/** In Redis 8 and Valkey a huge index wraps around, and balsa halts at such a command. */
function isSound(words: readonly string[]): boolean {
  const at = words.findIndex((word) => /^lset$/i.test(word));
  return at < 0 || !(Math.abs(Number(words[at + 2])) >= 2 ** 31);
}

let cluster: RealCluster;
t.before(async () => {
  cluster = await RealCluster.start(1);
});
t.teardown(() => cluster.stop());

for (const peer of PEERS) {
  t.test(`random commands in ${peer.name}`, { skip: peer.skip }, async (t) => {
    const redis = await RedisProcess.start(peer, [
      '--appendonly',
      'yes',
      '--appendfsync',
      'no',
      '--repl-diskless-sync',
      'no',
    ]);
    // Redis does not send all of its changes, so the standard is what its own replica has.
    const replica = await RedisProcess.start(peer, ['--replicaof', '127.0.0.1', `${redis.port}`]);
    t.teardown(() => Promise.all([redis.stop(), replica.stop()]));
    const node = await cluster.leader();
    const address = `127.0.0.1:${node.port}`;
    await node.call('REPLICAOF', '127.0.0.1', `${redis.port}`);
    await eventually(
      'it follows',
      async () => (await node.info('replication'))['master_link_status'] === 'up' || undefined,
    );
    for (let i = 0; i < SEQUENCES && t.passing(); i++) {
      const options = {
        comparable: true,
        newer: peer.fieldTtls !== null,
        has: (name: string) => !RECOMPUTED.test(name),
      };
      const commands = [
        ['FLUSHALL'],
        ...randomSequence(new Prng(SEED, i), options).filter(isSound),
      ];
      const client = await RespClient.connect(redis.port);
      await Promise.all(
        [...commands, ['RESET'], ['SET', 'sequence', `${i}`]].map((words) => client.call(...words)),
      );
      await client.call('WAIT', '2', '10000');
      client.close();
      t.equal((await node.info('replication'))['source_problem'], undefined);
      t.match(await admin(['compare', replica.address, address]), EQUAL, `sequence ${i}`);
    }
    await node.call('REPLICAOF', 'NO', 'ONE');
    t.match(
      await admin(['import', '--to', address, '--replace', path.join(redis.dir, 'appendonlydir')]),
      { status: 0, error: /^$/ },
    );
    t.match(await admin(['compare', replica.address, address]), EQUAL);
    const dir = temporaryFolder('redis');
    await admin([
      'export',
      '--from',
      address,
      '--field-ttls',
      peer.fieldTtls ?? 'redis',
      path.join(dir, 'dump.rdb'),
    ]);
    const back = await RedisProcess.start(peer, [], dir);
    t.teardown(() => back.stop());
    t.match(await admin(['compare', replica.address, back.address]), EQUAL);
  });
}
