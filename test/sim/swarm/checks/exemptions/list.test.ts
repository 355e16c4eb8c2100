import t from 'tap';
import { ErrorReply } from '../../../../../src/resp/reply.ts';
import { Connection } from '../../connection.ts';
import { disconnect, separate } from '../../faults/network.ts';
import { keepDown } from '../../faults/processes.ts';
import { slotOf, TAGS } from '../../keys.ts';
import { lowerLimits } from '../../limits.ts';
import { story } from '../../story.ts';
import { judge } from '../errors.ts';
import { EXEMPTIONS } from './list.ts';

const PORT = { 'raft.standalone-port': '6400' };

/** Whether the judge accepts this error for a command that ends now. */
function accepts(run, node, words, error: string, { client, isStandalone = true } = {}) {
  const [start, end, reply] = [run.now - 10, run.now, new ErrorReply(error)];
  const result = { words, node, start, end, reply, isAnswered: true, isStandalone };
  const { args, restore } = t.capture(run, 'fail');
  judge(run, result, { wasMember: true, wasRedirected: false, usedAt: start, client });
  const isAccepted = args().length === 0;
  restore();
  return isAccepted;
}

t.test('each exemption has its own name in the report', async (t) => {
  t.equal(new Set(EXEMPTIONS.map(({ name }) => name)).size, EXEMPTIONS.length);
});

t.test("a client's own error passes only for that client and command, and is counted", (t) =>
  story(t, { groups: [1] }, async (run, [node]) => {
    await run.sleep(7000);
    const [rename, error] = [['RENAME', '{a}1', '{a}2'], 'ERR no such key'];
    t.notOk(accepts(run, node, rename, error));
    t.notOk(accepts(run, node, ['GET', '{a}1'], error, { client: 'renaming' }));
    t.ok(accepts(run, node, rename, error, { client: 'renaming' }));
    t.equal(run.report.failures['nothing to rename'], 1);
  }),
);

t.test("only an operator's request may time out without a cause, and it counts as excused", (t) =>
  story(t, { groups: [1] }, async (run, [node]) => {
    await run.sleep(7000);
    const options = { client: 'operator', isStandalone: false };
    t.ok(accepts(run, node, ['RAFT.TRANSFER_LEADER'], 'TIMEOUT no reply', options));
    t.notOk(accepts(run, node, ['GET', '{a}'], 'TIMEOUT no reply', options));
    const excused = () => run.report.excused["operator's request"];
    const before = excused();
    await run.ask(node, 'RAFT.TRANSFER_LEADER');
    await run.ask(node, 'GET', '{a}');
    t.equal(excused(), before + 1);
  }),
);

t.test('a server in no cluster must still answer what needs no group', (t) =>
  story(t, { groups: [1] }, async (run) => {
    const node = run.addNode();
    node.boot();
    await run.sleep(1000);
    const options = { isStandalone: false };
    t.ok(accepts(run, node, ['GET', '{a}'], 'TIMEOUT no reply', options));
    t.ok(accepts(run, node, ['ROLE'], 'NOCLUSTER No Raft Cluster', options));
    t.notOk(accepts(run, node, ['ROLE'], 'TIMEOUT no reply', options));
  }),
);

const UNDECLARED = "for _, key in ipairs(ARGV) do redis.call('INCR', key) end";
const MSET = ['MSET', '{a}', '1', '{b}', '1'];

/** After `before`, one of the commands in `reaching` is refused when they are all sent at once. */
const CASES = [
  {
    name: 'reply room',
    limits: { replyRoom: 70_000, unmeasuredReplyBytes: 65_536 },
    before: ['SETRANGE', '{a}', '100000', 'x'],
    reaching: [['GET', '{a}']],
  },
  {
    name: 'copied bytes',
    limits: { lentBytes: 3000 },
    before: ['MSET', '{a}', 'x'.repeat(4000), '{b}', 'x'.repeat(4000)],
    reaching: [['BITOP', 'AND', '{a}', '{a}', '{b}']],
  },
  {
    name: 'reruns',
    limits: { reruns: 0 },
    before: MSET,
    reaching: [['EVAL', UNDECLARED, '0', '{a}', '{b}']],
  },
  {
    name: 'full lock queue',
    limits: { lockWaiters: 0 },
    before: MSET,
    reaching: [MSET, ['INCR', '{a}'], ['INCR', '{b}']].flatMap((words) => new Array(8).fill(words)),
  },
];

for (const { name, limits, before, reaching } of CASES) {
  t.test(`${name}: the error passes only while the limit is reached`, (t) =>
    story(
      t,
      { groups: [1, 1] },
      async (run, [node]) => {
        run.scenario.limits = limits;
        t.teardown(lowerLimits(limits));
        t.teardown(run.reached.watch());
        const send = async (words, delay = 0) => {
          const connection = new Connection(run, run.simulation.random, {
            node,
            isStandalone: true,
          });
          await connection.send([]);
          await run.sleep(delay);
          return connection.call(...words);
        };
        await run.sleep(7000);
        await send(before);
        const results = await Promise.all(reaching.map((words, i) => send(words, i % 8)));
        const { words, error } = results.find((result) => result.error !== '');
        t.ok(run.report.failures[name] > 0);
        await run.sleep(1000);
        t.notOk(accepts(run, node, words, error));
      },
      { ...PORT, 'raft.election-hold': '3000' },
    ),
  );
}

t.test('dropped outcomes: only a node that has lost its replies may not know them', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [node, other]) => {
      run.scenario.limits = { outcomeBytes: 1 };
      t.teardown(lowerLimits(run.scenario.limits));
      t.teardown(run.reached.watch());
      // The probes of a running server would call the methods that were there before the watch.
      await keepDown(run, run.simulation.random, [node], 1);
      const words = ['INCR', `{${TAGS.find((tag) => other.group.serves(slotOf(tag)))}}`];
      const connection = new Connection(run, run.simulation.random, { node, isStandalone: true });
      await run.sleep(7000);
      t.equal((await connection.call(...words)).value, 1);
      t.notOk(accepts(run, node, words, 'TIMEOUT no reply'));
      const writing = connection.call(...words);
      await separate(run, [other], 10, { isOneWay: true });
      disconnect(run, node, [other], 'both');
      t.match((await writing).error, /^TIMEOUT/);
      t.ok(run.reached.outcomeBytes({ node, start: run.now - 1000, end: run.now }));
    },
    { ...PORT, 'raft.election-hold': '3000' },
  ),
);

t.test('a full proxy is noted only for its node, and only while it holds a command back', (t) =>
  story(
    t,
    { groups: [3] },
    async (run, nodes) => {
      run.scenario.limits = { proxiedCommands: 4 };
      t.teardown(lowerLimits(run.scenario.limits));
      t.teardown(run.reached.watch());
      const [node, other] = nodes.filter(({ leads }) => !leads);
      const connection = new Connection(run, run.simulation.random, { node, isStandalone: true });
      await run.sleep(1000);
      const reachedBy = async (count) => {
        await run.sleep(100);
        const start = run.now;
        await connection.send(new Array(count).fill(['INCR', '{a}']));
        return [node, other].map((node) => run.reached.proxyWindow({ node, start, end: run.now }));
      };
      t.same(await reachedBy(8), [true, false]);
      t.same(await reachedBy(4), [false, false]);
    },
    PORT,
  ),
);
