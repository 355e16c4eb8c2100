import t from 'tap';
import { GroupSessions } from '../../../src/features/sharding/keyspace/group-session.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { WITH_ERRORS } from '../standalone/plain-client.ts';
import { exec, threeGroups } from './three-groups.ts';

const MB = 1024 * 1024;
const HAS_RUN = /^-ERR the command has run, but its reply would/;
const TRANSFER = [
  ['DECRBY', '{b}x', 10],
  ['INCRBY', '{a}y', 10],
];

function bank(replyBytes = Number.POSITIVE_INFINITY, options: string[] = []) {
  const cluster = threeGroups(1, [1, 1, 1], options);
  const client = cluster.connect();
  client.call('MSET', '{b}x', 100, '{a}y', 0);
  for (const key of ['{a}doc', '{b}doc']) client.call('SETRANGE', key, 5 * MB, 'x');
  for (const { server } of cluster.s.nodes) server.facts.memory.replyBytes = () => replyBytes;
  return { ...cluster, client, balances: () => client.call('MGET', '{b}x', '{a}y').map(Number) };
}

for (const [gets, room] of [
  [220, undefined],
  [3, 8 * MB],
]) {
  t.test(`a transfer with ${gets} large replies commits in both groups`, async (t) => {
    const { s, connect, balances } = bank(room);
    let moved = 0;
    for (const node of s.nodes) {
      for (const doc of ['{a}doc', '{b}doc']) {
        t.match(exec(connect(node), ...TRANSFER, ...Array(gets).fill(['GET', doc])), HAS_RUN);
        moved += 10;
        t.same(balances(), [100 - moved, moved]);
      }
    }
    const inquiries = ({ server }) => server.status.read().sharding.crossGroup.inquiries;
    t.same(s.nodes.map(inquiries), [0, 0, 0], 'no lock has waited for recovery');
  });
}

t.test('replies that come with the commit may be too large as well', async (t) => {
  const { client, balances } = bank();
  const gets = Array(220).fill(['GET', '{a}doc']);
  t.match(exec(client, ...TRANSFER, ['APPEND', '{a}log', 'x'], ...gets), HAS_RUN);
  t.same(balances(), [90, 10]);
});

t.test('a transaction of one other group is not called discarded after it has run', async (t) => {
  const { client } = bank(2 * MB);
  t.match(exec(client, ['INCR', 'd'], ['GET', '{a}doc']), HAS_RUN);
  t.equal(client.call('GET', 'd'), '1');
});

t.test('changes that are too large for the answer reach their group all the same', async (t) => {
  const { s, connect, client } = bank(2 * MB);
  t.match(connect(s.nodes[1]).call('RENAME', '{a}doc', '{b}new'), HAS_RUN);
  t.same([client.call('EXISTS', '{a}doc'), client.call('STRLEN', '{b}new')], [0, 5 * MB + 1]);
});

t.test('a command whose values cannot be sent changes nothing, and says so', async (t) => {
  const { s, connect, client, records } = bank(2 * MB);
  client.call('RPUSH', '{a}list', 'x'.repeat(3 * MB));
  const other = connect(s.nodes[1]);
  t.match(other.call('RPOPLPUSH', '{a}list', '{b}list'), /^-ERR the command has not run/);
  t.match(
    other.call('BITOP', 'OR', '{b}list', '{a}doc', '{b}doc'),
    /^-ERR the command has not run/,
  );
  s.pass(100);
  t.same(records(), [0, 0, 0]);
  t.same([client.call('LLEN', '{a}list'), client.call('EXISTS', '{b}list')], [1, 0]);
});

t.test('no error in place of the decision aborts the other parts', async (t) => {
  const { s, client, balances } = bank(undefined, WITH_ERRORS);
  const { send } = GroupSessions.prototype;
  t.teardown(() => Object.assign(GroupSessions.prototype, { send }));
  const texts = ['ERR x', 'OOM x', 'TRYAGAIN x', 'ERR leader transfer is in progress'];
  for (const [i, text] of texts.entries()) {
    GroupSessions.prototype.send = function (request, done, session) {
      const flags = /raft\.part\r\n\$\d+\r\n\[(\d+)/.exec(request.body.latin1Slice())?.[1];
      const isDecide = Number(flags) % 4 === 1;
      send.call(this, request, (reply) => done(isDecide ? new ErrorReply(text) : reply), session);
    };
    t.equal(exec(client, ...TRANSFER), `-${text}`);
    s.pass(100);
    t.same(balances(), [90 - 10 * i, 10 + 10 * i]);
  }
});
