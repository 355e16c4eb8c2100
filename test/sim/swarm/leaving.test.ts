import t from 'tap';
import { admin } from './admin.ts';
import { Connection } from './connection.ts';
import { insist } from './shapes.ts';
import { story } from './story.ts';

const leave = (run, nodes, ...more) =>
  admin(run, ['cluster', 'leave', ...nodes.map(({ at }) => at), ...more]);

t.test('the leader and a member that is down leave, and the last one serves', (t) =>
  story(t, { groups: [3] }, async (run, nodes) => {
    const { leader } = nodes[0].group;
    const [stays, down] = nodes.filter((node) => node !== leader);
    await run.ask(leader, 'SET', 'a', '1');
    down.crash('kill');
    t.match(await leave(run, [stays, leader]), { status: 1, text: /would have no majority/ });
    t.match(await leave(run, [stays, ...nodes]), { status: 1, text: /no member would be left/ });
    t.match(await leave(run, [stays, down], 'typo:1'), { status: 1, text: /typo:1 is no member/ });
    t.match(await leave(run, [stays, leader, down], '--dry-run'), { text: /would remove/ });
    t.equal(stays.replica.raft.configuration.members.length, 3);
    run.hasRemovals = true;
    t.has(await leave(run, [leader, leader, down]), { status: 0 });
    t.equal(stays.replica.raft.configuration.members.length, 1);
    t.equal((await run.ask(stays, 'GET', 'a')).value, '1');
  }),
);

t.test('groups that lose all members give their keys to the one that stays', (t) =>
  story(t, { groups: [1, 1, 1] }, async (run, [a, b, c]) => {
    for (const node of [a, b, c]) for (const key of 'abc') await run.ask(node, 'SET', key, key);
    run.hasRemovals = true;
    t.has(await leave(run, [c, b, c]), { status: 0 });
    for (const key of 'abc') t.equal((await run.ask(a, 'GET', key)).value, key);
    t.match(await admin(run, ['cluster', 'status', a.at]), { status: 0, text: /1 group/ });
  }),
);

for (const command of [['GET'], ['MGET', '{b}']]) {
  t.test(`a ${command[0]} for a group that has left goes to the new holder of its slot`, (t) =>
    story(
      t,
      { groups: [3, 1] },
      async (run, [a, , , leaving]) => {
        const { id } = leaving.group;
        const node = a.group.nodes.find(({ leads }) => !leads);
        const connection = new Connection(run, run.simulation.random, { node, isStandalone: true });
        await connection.call('MSET', '{a}', '1', '{b}', '1');
        await run.sleep(100);
        run.simulation.network.cut(leaving.name, node.name);
        const reading = connection.call(...command, '{a}');
        await run.ask(leaving, 'RAFT.SLOTS', 'MOVE', a.group.id, '8192-16383');
        leaving.crash('kill');
        // A read of one slot follows that slot even while the group is still a member.
        if (command[0] === 'MGET') await insist(run, a.group.leader, 'RAFT.SLOTS', 'FORGET', id);
        const { value, start, end } = await reading;
        t.same(value, command[0] === 'GET' ? '1' : ['1', '1']);
        t.ok(end - start < 3000, `it took ${end - start} ms`);
      },
      { 'raft.standalone-port': '6400' },
    ),
  );
}

const witnessHost = (run, { replica }) =>
  run.fleet.at(replica.raft.configuration.members.find(({ isWitness }) => isWitness).host);

t.test('the host of a witness stays while a pair lives on that vote', (t) =>
  story(t, { groups: [2, 2] }, async (run, [a, b]) => {
    const host = witnessHost(run, a);
    b.crash('kill');
    const refusal = { status: 1, text: /needs its witness/ };
    t.match(await leave(run, [a, host]), refusal);
    t.match(await admin(run, ['cluster', 'remove', a.at, host.at]), refusal);
    t.equal((await run.ask(a, 'SET', 'b', '1')).error, '');
  }),
);

t.test('a new leader keeps its witness while the other member has never answered it', (t) =>
  story(t, { groups: [2, 3] }, async (run, [a, b, ...others]) => {
    const host = witnessHost(run, a);
    const other = others.find((node) => node !== host);
    run.hasRemovals = true;
    b.crash('kill');
    await run.ask(other.group.leader, 'RAFT.NODE', 'REMOVE', `${host.replica.self}`);
    await run.sleep(5000);
    a.crash('kill');
    a.restart();
    await run.tasks.until(() => a.replica?.servesReads, 10_000, 1);
    host.crash('kill');
    await run.sleep(800);
    host.restart();
    await run.sleep(8000);
    t.equal((await run.ask(a, 'SET', 'b', '1')).error, '');
  }),
);

t.test('when its host has left, a witness is already elsewhere', (t) =>
  story(t, { groups: [2, 3] }, async (run, [a]) => {
    const host = witnessHost(run, a);
    run.hasRemovals = true;
    t.has(await leave(run, [a, host]), { status: 0 });
    t.not(witnessHost(run, a).at, host.at);
    t.has(await admin(run, ['cluster', 'status', a.at]), { status: 0 });
  }),
);

t.test('a witness that runs alone is refused with the command that removes it', (t) =>
  story(t, { groups: [2], witness: true }, async (run, [a, , witness]) => {
    t.match(await leave(run, [a, witness]), { status: 1, text: /RAFT.NODE REMOVE/ });
  }),
);
