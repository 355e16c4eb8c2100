/** A node without peers has only its memory, and the overlap of log and snapshot. */
import t from 'tap';
import { BATCHES, SNAPSHOT } from '../stored-snapshot.ts';
import { filesOf, harmEntry } from './harm.ts';
import { item, Scene } from './scene.ts';

function lone(save = 'SAVE', options: string[] = []) {
  const scene = new Scene(1, 1, options);
  const [node] = scene.nodes;
  scene.push(10);
  scene.ask(node, save);
  scene.push(10);
  return { scene, node, disk: node.machine.disk };
}

for (const crash of ['kill', 'power'] as const) {
  t.test(`${crash}: it starts if its snapshot has the damaged entries`, async (t) => {
    for (const before of [0, 50, 100]) {
      const { scene, node, disk } = lone();
      node.crash(crash);
      for (const n of [3, 10]) harmEntry(disk, item(n), 'flip', before);
      node.restart();
      t.same(scene.heal(), []);
    }
  });
}

t.test('the same with files of a release that kept no mark', async (t) => {
  const { scene, node, disk } = lone('SAVE', ['--raft.max-feature-level', '2']);
  node.crash('kill');
  disk.remove('redisraft.db.mark');
  harmEntry(disk, item(3), 'flip');
  node.restart();
  t.same(scene.heal(), []);
});

t.test('it starts if its log has all that its damaged snapshot had', async (t) => {
  const { scene, node, disk } = lone();
  node.crash('kill');
  disk.damage(BATCHES, 5, 1);
  node.restart();
  t.same(scene.heal(), []);
});

t.test('it does not start without an acknowledged entry, even the last', async (t) => {
  for (const kind of ['flip', 'cut', 'zero-tail'] as const) {
    for (const n of [11, 20]) {
      const { scene, node, disk } = lone();
      node.crash('kill');
      harmEntry(disk, item(n), kind);
      const before = filesOf(disk);
      node.restart();
      t.throws(() => scene.pass(100), /No other node has a copy\. Restore a backup/);
      t.same(filesOf(disk), before);
    }
  }
});

t.test('it rewrites both from memory, and does not stop before', async (t) => {
  for (const harm of [(disk) => disk.damage(BATCHES, 5, 1), (d) => harmEntry(d, item(15), 'cut')]) {
    const { scene, node, disk } = lone('RAFT.DEBUG COMPACT', ['--raft.snapshot-delay', '1']);
    harm(disk);
    scene.cluster.until('it knows', () => node.server.node.member.storage.damages > 0);
    t.equal(scene.info(node, 'raft_storage_status'), 'repairing');
    scene.ask(node, 'SHUTDOWN');
    scene.cluster.until('it has stopped', () => node.exitCode === 0);
    node.restart();
    t.same(scene.heal(), []);
  }
});

t.test('raft.scrub-rate 0 reads nothing', async (t) => {
  const { scene, node } = lone('SAVE', ['--raft.scrub-rate', '0']);
  scene.pass(30_000);
  t.equal(scene.info(node, 'raft_scrub_passes'), '0');
  scene.ask(node, 'CONFIG SET raft.scrub-rate 10mb');
  scene.pass(2000);
  t.equal(scene.info(node, 'raft_scrub_passes'), '1');
});

t.test('on a nearly full disk the damaged snapshot makes way for the new one', async (t) => {
  const { scene, node, disk } = lone();
  scene.ask(node, `SET large ${'x'.repeat(2_000_000)}`);
  scene.compact();
  disk.limitSpace(disk.names.used() + 1_000_000);
  disk.damage(BATCHES, 5, 1);
  scene.pass(13_000);
  t.same([scene.heal(), scene.info(node, 'raft_storage_repairs')], [[], '1']);
});

t.test('it does not shut down while its memory is the only copy', async (t) => {
  const { scene, node, disk } = lone('RAFT.DEBUG COMPACT');
  scene.ask(node, 'CONFIG SET raft.snapshot-fail yes');
  disk.damage(BATCHES, 5, 1);
  scene.pass(13_000);
  t.equal(scene.info(node, 'rdb_last_bgsave_status'), 'err');
  t.match([scene.ask(node, 'SAVE'), scene.ask(node, 'SHUTDOWN')], [/^ERR/, /^ERR/]);
  scene.ask(node, 'CONFIG SET raft.snapshot-fail no');
  t.same(scene.heal(), []);
});

t.test('only the code of a failed snapshot tells that disk space is lacking', async (t) => {
  for (const code of ['ENOSPC', 'EDQUOT', 'EACCES']) {
    const { scene, node, disk } = lone('SAVE', ['--raft.log-filename', 'workspace.db']);
    disk.failWrites(1, code, 'workspace.db.image');
    t.match(scene.ask(node, 'SAVE'), /workspace/);
    const { history } = node.server.node.member.snapshots.checkpoints;
    t.equal(history.lacksSpace, code !== 'EACCES', code);
    t.equal(scene.ask(node, 'SAVE'), 'OK');
    t.notOk(history.lacksSpace);
  }
});

t.test('damage that a backup finds is repaired', async (t) => {
  const { scene, node, disk } = lone('RAFT.DEBUG COMPACT', ['--raft.scrub-rate', '0']);
  scene.ask(node, `SET large ${'v'.repeat(20_000)}`);
  scene.ask(node, 'RAFT.DEBUG COMPACT');
  disk.cut(`${SNAPSHOT}/000001.blob`, 100);
  const client = scene.cluster.client([node.address]);
  scene.cluster.ask(client, ['RAFT.BACKUP', 'BEGIN']);
  client.send(['RAFT.BACKUP', 'NEXT', '1000000'], () => {});
  scene.pass(100);
  t.equal(scene.info(node, 'raft_storage_damages'), '1');
  t.same(scene.heal(), []);
  node.crash('kill');
  node.restart();
  t.same(scene.heal(), []);
  t.equal(scene.ask(node, 'STRLEN large'), '20000');
});
