import t from 'tap';
import { SESSION_IDLE_MS } from '../../../src/features/http/logins.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { basic, HTTP, Web, webScene } from './support.ts';

const VIEWS = ['cluster', 'node', 'events', 'stats', 'slowlog', 'clients', 'config', 'session'];
const GUARDED = ['/metrics', ...VIEWS.map((name) => `/api/v1/${name}`)];

function single(...options: string[]): { cluster: SimCluster; web: Web } {
  const all = [...HTTP, '--raft.init', 'yes', ...options];
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 1, all);
  cluster.until('it leads', () => cluster.node(0).leads);
  pass(cluster, 200);
  return { cluster, web: new Web(cluster, cluster.node(0)) };
}

t.test('with a password, everything but the probes and the page needs a login', async (t) => {
  const { cluster, web } = single('--requirepass', 'pä:ss', '--raft.cluster-password', 'nodes');
  for (const path of GUARDED) {
    t.match(web.get(path), /^401 /, path);
    t.match(web.with(basic('default', 'pä:ss')).get(path), /^200 /, path);
  }
  t.match(web.post('snapshot'), /^401 /);
  t.same(
    ['/livez', '/readyz', '/'].map((path) => web.send(path).status),
    [200, 200, 200],
  );
  t.match(web.send('/metrics').headers, { 'www-authenticate': /^Basic / });
  t.equal(web.with({ 'x-requested-with': 'x' }).send('/metrics').headers, undefined);
  t.match(web.with(basic('', 'pä:ss')).get('/metrics'), /^200 /, 'no name is the default user');
  t.match(web.with(basic('default', 'nodes')).get('/metrics'), /^401 /, "the nodes' password");
  for (const authorization of ['Basic', 'Basic !', 'Bearer', 'Bearer x', 'Digest a', '']) {
    t.match(web.with({ authorization }).get('/metrics'), /^401 /, authorization);
  }
  const client = cluster.client();
  cluster.ask(client, ['AUTH', Buffer.from('pä:ss').toString('latin1')]);
  t.match(JSON.stringify(cluster.ask(client, ['ACL', 'LOG'])), /addr=10\.9\.9\.9:4711/);
  const settings = web.with(basic('', 'pä:ss')).get('/api/v1/config');
  t.match(settings, '{"name":"requirepass","value":"(redacted)","isChosen":true}');
  t.notMatch(settings, /"nodes"|:ss/);
});

t.test('a user may do what the same commands allow', async (t) => {
  const { cluster, direct, leader, atFollower } = webScene();
  cluster.ask(direct, ['ACL', 'SETUSER', 'viewer', 'on', '>v', '~*', '+@read', '+info']);
  cluster.ask(direct, ['ACL', 'SETUSER', 'app', 'on', '>a', '~*', '+@read']);
  const viewer = atFollower.with(basic('viewer', 'v'));
  t.same(viewer.api('session'), { user: 'viewer', permissions: ['status', 'keys'] });
  cluster.ask(direct, ['ACL', 'SETUSER', 'viewer', '+@search']);
  t.same(viewer.api('session'), { user: 'viewer', permissions: ['status', 'keys', 'indexes'] });
  t.equal(viewer.get('/metrics'), '200 metrics');
  for (const name of ['slowlog', 'clients', 'config'])
    t.match(viewer.get(`/api/v1/${name}`), /^403 /);
  t.match(viewer.post('transfer-leader'), /^403 .*'raft.transfer_leader' command/);
  t.match(viewer.post('snapshot'), /^403 .*'bgsave' command/);
  t.equal(cluster.leader(), leader);
  t.ok(atFollower.events.some(({ author }) => author !== null));
  t.notOk(
    viewer.events.some(({ author }) => author !== null),
    'commands are for administrators',
  );
  t.match(atFollower.with(basic('app', 'a')).get('/metrics'), /^403 User app has no permissions/);
});

t.test('a session ends with its password, by logout, and when idle', async (t) => {
  const { cluster, web } = single();
  const client = cluster.client();
  const logIn = (password: string): Web => {
    cluster.ask(client, ['ACL', 'SETUSER', 'ann', 'on', 'resetpass', `>${password}`, '+@all']);
    const post = { method: 'POST' };
    const { token } = web.with(basic('ann', password)).api<{ token: string }>('session', post);
    const session = web.with({ authorization: `Bearer ${token}` });
    t.equal(session.get('/metrics'), '200 metrics');
    return session;
  };
  const first = logIn('one');
  const second = logIn('two');
  t.match(first.get('/metrics'), /^401 The session has ended/);
  second.api('session', { method: 'DELETE' });
  t.match(second.get('/metrics'), /^401 /);
  const third = logIn('two');
  t.has(
    web.events.find(({ kind }) => kind === 'login'),
    { author: 'ann at 10.9.9.9:4711' },
  );
  cluster.node(0).machine.keepBusy(SESSION_IDLE_MS + 1000);
  pass(cluster, SESSION_IDLE_MS + 2000);
  t.match(third.get('/metrics'), /^401 /);
});

t.test('an LDAP user logs in, and a session asks the server again after a minute', async (t) => {
  const ldap = ['--ldap.servers', 'ldap://ldap.test', '--ldap.group_roles', 'cn=ops watcher'];
  const { cluster, web } = single(...ldap);
  cluster.ask(cluster.client(), ['ACL', 'SETUSER', 'watcher', '+info']);
  let [questions, password] = [0, 'right'];
  const node = cluster.node(0);
  node.view = (world) => ({
    ...world,
    directory: {
      ask: (_settings, asked, done) => {
        questions++;
        const member = { kind: 'member', groups: asked.groups } as const;
        world.timers.after(1, () =>
          done(asked.password === password ? member : { kind: 'refused', reason: 'wrong' }),
        );
      },
    },
  });
  node.crash('kill');
  node.restart();
  pass(cluster, 3000);
  t.match(web.with(basic('bob', 'wrong')).get('/metrics'), /^401 /);
  const { token } = web
    .with(basic('bob', 'right'))
    .api<{ token: string }>('session', { method: 'POST' });
  const session = web.with({ authorization: `Bearer ${token}` });
  t.same(session.api('session'), { user: 'bob', permissions: ['status'] });
  t.equal(questions, 2);
  password = 'changed';
  pass(cluster, 61_000);
  t.match(session.get('/metrics'), /^401 /);
});

t.test('protected mode admits only the loopback interface, but for probes', async (t) => {
  const { web } = single('--protected-mode', 'yes');
  for (const path of ['/', ...GUARDED]) t.match(web.get(path), /^403 .*Protected mode/, path);
  t.equal(web.get('/readyz'), '200 ok');
  t.equal(web.get('/metrics', { remote: { host: '127.0.0.1', port: 1 } }), '200 metrics');
});

t.test('another web page can neither read nor act', async (t) => {
  const { web } = single('--http-allowed-hosts', 'db.example.com *.svc.local');
  const status = (headers: Record<string, string | undefined>, path = '/metrics'): number =>
    web.with(headers).send(path).status;
  for (const host of ['localhost:1', '[::1]:80', '127.0.0.1', 'DB.example.com.', 'a.b.svc.local']) {
    t.equal(status({ host }), 200, host);
  }
  const others = [
    'other.test',
    'localhost.other.test',
    '1.2.3.4.other.test',
    'xsvc.local',
    'a@b',
    '',
  ];
  for (const host of [...others, undefined]) t.equal(status({ host }), 403, `${host}`);
  t.equal(status({ origin: 'http://10.0.0.1:8080', 'sec-fetch-site': 'same-origin' }), 200);
  for (const origin of ['http://other.test', 'null', 'http://10.0.0.1:8081']) {
    t.equal(status({ origin }), 403, origin);
    t.match(web.with({ origin }).post('snapshot'), /^403 /);
  }
  const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' };
  t.same(
    [status(link, '/'), status(link), status({ 'sec-fetch-site': 'same-site' })],
    [200, 403, 403],
  );
  t.match(web.with({ 'content-type': 'text/plain' }).post('snapshot'), /^400 /, 'a form');
  t.match(web.get('/api/v1/snapshot'), /^405 /);
  t.notOk(web.events.some(({ text }) => text === 'BGSAVE'));
});

t.test('a disabled command is disabled over HTTP too', async (t) => {
  const { web } = single('--rename-command', 'SLOWLOG', '');
  t.match(web.get('/api/v1/slowlog'), /^403 .*renamed or disabled/);
});

t.test('bad requests are told what is wrong', async (t) => {
  const { web } = single();
  t.match(web.get('/nothing'), /^404 /);
  t.match(web.get('/api/v1/constructor'), /^404 /);
  t.match(web.get('/api/v1/node?node=x'), /^400 .*node must be a whole number/);
  t.match(web.get('/api/v1/node?node=7'), /^404 .*not a member/);
  t.match(web.get('/api/v1/stats?interval=2sec'), /^400 .*one of 1sec, 10sec/);
  t.match(web.get('/api/v1/stats?stime=1'), /^400 .*Unknown parameter 'stime'/);
  for (const body of ['{', '[]', 'null', '{"to":{"toString":1}}', '{"to":-1}']) {
    t.match(web.get('/api/v1/transfer-leader', { method: 'POST', body }), /^400 /, body);
  }
  t.match(web.post('transfer-leader'), /^409 .*no other voting node/);
});
