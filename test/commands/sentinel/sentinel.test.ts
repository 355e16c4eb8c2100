import t from 'tap';
import { asNodeId, type NodeId } from '../../../src/base/ids.ts';
import { sentinelTable } from '../../../src/commands/sentinel/sentinel-table.ts';
import type { LocalSentinel } from '../../../src/commands/sentinel/watch.ts';
import { ErrorReply, OK, type Reply } from '../../../src/resp/reply.ts';
import { fakeCluster, NAMES } from '../../support/fake-facts.ts';
import { FakeContext } from '../../support/fake-local-context.ts';

class FakeSentinel implements LocalSentinel {
  readonly names = ['mymaster', 'cache'];
  readonly asked: string[] = [];
  lastLeader: NodeId = asNodeId(2);
  readonly patienceMs = 1000;
  readonly waiting: (() => void)[] = [];

  knows(): boolean {
    return true;
  }

  noteMaster(): void {}

  note(name: string): void {
    this.asked.push(name);
  }

  whenLed(done: () => void): void {
    this.waiting.push(done);
  }

  failover(done: (reply: Reply) => void): void {
    done(OK);
  }
}

function made(): { context: FakeContext; sentinel: FakeSentinel } {
  const sentinel = new FakeSentinel();
  return { context: new FakeContext(sentinelTable(sentinel)), sentinel };
}

/** Nobody leads. */
function leaderless(context: FakeContext): void {
  const { nodes } = context.node.facts;
  const others = nodes.map((node) => ({ ...node, leader: false }));
  context.node.facts = fakeCluster({ nodes: others, leaderKnown: false });
}

t.test(
  'programs find the leader under any name, and lists have those of the configuration',
  async (t) => {
    const { context } = made();
    const address = '*2\r\n$8\r\n10.0.0.2\r\n$4\r\n6380\r\n';
    t.equal(context.wire('SENTINEL GET-MASTER-ADDR-BY-NAME main'), address);
    t.match(context.wire('SENTINEL MASTERS'), /^\*2\r\n\*40\r\n\$4\r\nname\r\n\$8\r\nmymaster/);
    t.equal(
      context.wire('ROLE'),
      '*2\r\n$8\r\nsentinel\r\n*2\r\n$8\r\nmymaster\r\n$5\r\ncache\r\n',
    );
    const replicas = context.wire('SENTINEL REPLICAS main');
    t.match(replicas, '10.0.0.1:6379\r\n');
    t.match(replicas, 's_down,slave,disconnected');
    const others = context.wire('SENTINEL SENTINELS main');
    t.match(others, '26380');
    t.notMatch(others, '26379', 'not itself');
    t.match(context.wire('SENTINEL MYID'), NAMES[0] ?? '');
    t.match(context.wire('SENTINEL CKQUORUM main'), /^\+OK 2 usable Sentinels/);
  },
);

t.test('without a leader the address is the last one, and other questions wait', async (t) => {
  const { context, sentinel } = made();
  leaderless(context);
  t.match(context.wire('SENTINEL GET-MASTER-ADDR-BY-NAME main'), '10.0.0.2');
  t.match(context.wire('SENTINEL CKQUORUM main'), /^-NOQUORUM/);
  t.equal(context.wire('SENTINEL MASTER main'), '(later)');
  sentinel.waiting[0]?.();
  t.match(context.encode(context.later[0] ?? null), 's_down,o_down,master');
  context.node.facts = fakeCluster();
  t.match(context.wire('SENTINEL MASTER main'), /^\*40\r\n/, 'now at once');
});

t.test('a name that could pass for something else is refused', async (t) => {
  const { context, sentinel } = made();
  const forged = 'a\r\nmaster9:name=b';
  const ask = (word: string): string => context.encode(context.call('SENTINEL', word, forged));
  t.equal(ask('GET-MASTER-ADDR-BY-NAME'), '*-1\r\n');
  t.equal(ask('MASTER'), '-ERR No such master with that name\r\n');
  t.same(sentinel.asked, []);
});

t.test('a node without a cluster has no master', async (t) => {
  const { context } = made();
  context.node.facts = fakeCluster({ nodes: [], unavailable: new ErrorReply('NOCLUSTER') });
  t.equal(context.wire('SENTINEL GET-MASTER-ADDR-BY-NAME main'), '*-1\r\n');
  t.equal(context.wire('SENTINEL MASTERS'), '*0\r\n');
  t.equal(context.wire('SENTINEL MASTER main'), '-ERR No such master with that name\r\n');
  t.equal(context.wire('SENTINEL FAILOVER main'), '-ERR No such master with that name\r\n');
});

t.test('commands for data, and for administrators of data, are unknown', async (t) => {
  const { context } = made();
  for (const line of ['GET a', 'CONFIG GET port', 'CLIENT KILL ID 1', 'SHUTDOWN', 'ACL LIST']) {
    t.match(context.wire(line), /^-ERR unknown (sub)?command/, line);
  }
  t.match(
    context.wire('SENTINEL SET main quorum 2'),
    /^-ERR SENTINEL SET is not supported: use CONFIG/,
  );
});
