import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { runAdmin } from '../../../src/admin/cli.ts';
import { toByteString } from '../../../src/config/words.ts';
import { nodeProblems } from '../../../src/status/node-problems.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pipeline } from '../scene.ts';
import { toolsOn } from '../swarm/admin.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

const PASSWORD = 'pässwörd€';

// Nodes and balsa-admin must see the cluster although their only port hides it from applications.
const OPTIONS = ['--requirepass', PASSWORD, '--raft.standalone-port', '6379'];

const s = new ShardedCluster(new Simulation({ seed: 1 }), OPTIONS);
const servers = s.start(5);
const [first, , , , spare] = servers.nodes;
const operator = s.simulation.machine('operator');

async function admin(...args) {
  const lines: string[] = [];
  let status: number | undefined;
  runAdmin(args, toolsOn(operator, lines, PASSWORD)).then((code) => {
    status = code;
  });
  while (status === undefined) {
    s.pass(5);
    await setImmediate();
  }
  return { status, text: lines.join('\n') };
}

function call(node, ...words) {
  const auth = ['AUTH', toByteString(PASSWORD)];
  return pipeline(servers, s.client(node), auth, ['CLIENT', 'CAPA', 'balsa'], words.map(String))[2];
}

t.test('requirepass alone serves all links, and need not be ASCII', async (t) => {
  const addresses = servers.nodes.slice(0, 4).map(addressOf);
  t.match(await admin('cluster', 'create', '--copies', '2', ...addresses), { status: 0 });
  s.pass(2000);
  const { status, text } = await admin('cluster', 'status', '--json', addressOf(first));
  t.equal(status, 0);
  t.same(
    JSON.parse(text).groups.map(({ members, witnesses }) => [members.length, witnesses.length]),
    [
      [2, 1],
      [2, 1],
    ],
  );
  t.match(await admin('backup', '--all', '--from', addressOf(first), 'all'), { status: 0 });
  t.match(await admin('backup', '--from', addressOf(first), 'one'), { status: 3, text: /^one: / });
});

t.test('a server whose join has failed is a problem, until it has joined', async (t) => {
  const status = () => admin('cluster', 'status', addressOf(first));
  t.equal(call(spare, 'CLUSTER', 'MEET', first.address.host, first.address.port), 'OK');
  s.pass(2000);
  t.match(await status(), { status: 0, text: /is in no group yet/ });
  call(spare, 'CONFIG', 'SET', 'masterauth', 'wrong');
  t.equal(call(spare, 'RAFT.CLUSTER', 'JOIN', addressOf(first)), 'ERR');
  t.match(await status(), { status: 1, text: /PROBLEM: server .* could not join .*WRONGPASS/ });
  call(spare, 'CONFIG', 'SET', 'masterauth', '');
  t.equal(call(spare, 'CLUSTER', 'REPLICATE', call(first, 'CLUSTER', 'MYID')), 'OK');
  s.pass(3000);
  t.match(await status(), { status: 0 });
});

t.test('a user who may not send CLIENT CAPA does not take one group for all', async (t) => {
  t.match(await admin('export', '--from', addressOf(first), 'dump.rdb'), { status: 0 });
  t.equal(call(first, 'ACL', 'SETUSER', 'u', 'on', '>pw', '~*', '+@all', '-client'), 'OK');
  const login = ['--user', 'u', '--password', 'pw'];
  const refused = { status: 1, text: /hides its cluster.*NOPERM.*\+client\|capa/ };
  t.match(
    await admin('import', '--replace', '--to', addressOf(first), ...login, 'dump.rdb'),
    refused,
  );
  t.match(await admin('cluster', 'status', addressOf(first), ...login), refused);
});

t.test('an ACL user creates and grows a cluster whose default user is off', async (t) => {
  const users = `--user default off --user boss on >${PASSWORD} ~* &* +@all`.split(' ');
  const addresses = s.start(6, [...users, '--raft.cluster-password', 'nodes']).nodes.map(addressOf);
  const cluster = (...args) => admin('cluster', ...args, '--copies', '2', '--user', 'boss');
  t.match(await cluster('create', ...addresses.slice(0, 4)), { status: 0, text: /2 groups/ });
  t.match(await cluster('balance', ...addresses.slice(3)), { status: 0, text: /3 groups/ });
});

for (const name of ['requirepass', 'raft.cluster-password']) {
  t.test(`the status names a ${name} that differs only between groups`, async (t) => {
    const two = sharded(2, [1, 1], ['--raft.cluster-password', 'nodes']);
    const [a, b] = two.nodes;
    const problems = () =>
      nodeProblems(a.server.status.read()).filter(({ code }) => code === 'settings-differ');
    const named = [
      { text: `that ${name} differs between its group and group ${two.id(1).slice(0, 8)}` },
    ];
    const restart = () => {
      b.crash('kill');
      b.restart();
      two.pass(17_000);
    };
    two.must(b, 'CONFIG', 'SET', name, 'other');
    two.pass(6000);
    t.match(problems(), named, 'while the old connections last');
    b.options.push(`--${name}`, 'other');
    restart();
    t.match(problems(), named);
    b.options.splice(-2);
    restart();
    t.same(problems(), []);
  });
}
