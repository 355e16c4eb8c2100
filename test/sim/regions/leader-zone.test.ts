/** `raft.leader-zone`. */
import t from 'tap';
import { Pending } from '../scene.ts';
import { prefer, READER, Regions, raftOf } from './regions.ts';

function led(zones: string) {
  const s = new Regions();
  const nodes = s.group(zones, ...prefer('a'));
  const returns = (): number => s.log.filter((line) => line.includes('preferred zone')).length;
  return { s, nodes, home: nodes[zones.indexOf('a')], returns };
}

t.test('another zone takes over, and leadership returns after the outage', async (t) => {
  const { s, home, nodes, returns } = led('abc');
  s.cutOff(home);
  s.pass(3000);
  s.must(
    nodes.find(({ leads }) => leads),
    'SET',
    'k',
    'v',
  );
  t.match(
    await s.admin('status', nodes[1]),
    /warning: .* outside the preferred zone a: .* has not answered/,
  );
  s.heal();
  s.pass(12_000);
  t.equal(s.call(home, 'GET', 'k'), 'v');
  t.equal(returns(), 1);
  t.match(await s.admin('status', home), /prefers zone a/);
});

t.test('it returns within 30 s after each of many outages, but not for ever', async (t) => {
  const { s, home } = led('abc');
  let outages = 0;
  for (; home.leads && outages < 30; outages++) {
    s.cutOff(home);
    s.pass(4000);
    s.heal();
    s.pass(30_000);
  }
  t.ok(outages > 10 && outages < 30, `${outages} outages`);
});

t.test('a leader that is told to hand over stays within the zone', async (t) => {
  const { s, nodes } = led('aba');
  const [first, , second] = nodes;
  s.pass(3000);
  t.equal(s.call(first, 'RAFT.TRANSFER_LEADER'), 'OK');
  t.ok(second.leads);
  first.crash('kill');
  first.restart();
  s.simulation.network.setExtraDelay(second.machine.name, first.machine.name, 5);
  s.pass(4000);
  new Pending(s.client(second), 'SHUTDOWN');
  s.pass(1000);
  t.ok(first.leads);
});

t.test('a member on a flaky link gets no leadership', async (t) => {
  const { s, home, nodes, returns } = led('bca');
  for (let i = 0; i < 8; i++) {
    s.simulation.network.breakConnections(home.machine.name, nodes[0].machine.name);
    s.pass(3300);
  }
  t.equal(returns(), 0);
});

t.test('a member in a restart loop soon gets none either', async (t) => {
  const { s, home, returns } = led('abc');
  for (let i = 0; i < 8; i++) {
    home.crash('kill');
    s.pass(1000);
    home.restart();
    s.pass(9000);
  }
  t.ok(returns() >= 1 && returns() <= 2, `${returns()} returns`);
});

t.test('members that prefer the zones of each other pass nothing back and forth', async (t) => {
  const { s, home, returns } = led('bca');
  s.must(home, 'CONFIG', 'SET', 'raft.leader-zone', 'b');
  s.pass(10_000);
  t.equal(returns(), 0);
  t.match(await s.admin('status', home), /has another raft.leader-zone.*raft.leader-zone differs/s);
});

t.test('a member with a full disk leads only when it has room again', async (t) => {
  const { s, home, returns } = led('bca');
  home.machine.disk.limitSpace(home.machine.disk.names.used());
  s.must(s.nodes[0], 'SET', 'k', 'v'.repeat(400_000));
  s.pass(15_000);
  t.equal(returns(), 0);
  home.machine.disk.limitSpace(null);
  s.pass(15_000);
  t.ok(home.leads);
});

t.test("an operator's transfer lasts for a minute, or until a balance", async (t) => {
  const { s, home, nodes } = led('abc');
  s.must(home, 'RAFT.TRANSFER_LEADER');
  s.pass(55_000);
  t.notOk(home.leads);
  s.pass(15_000);
  t.ok(home.leads);
  s.must(nodes[2], 'RAFT.TIMEOUT_NOW');
  s.pass(15_000);
  t.ok(nodes[2].leads);
  await s.admin('balance', home);
  t.ok(home.leads);
});

t.test('a leader that shuts down hands over, and leads again after its restart', async (t) => {
  const { s, home, nodes } = led('abc');
  s.call(home, 'SHUTDOWN');
  s.pass(100);
  t.ok(nodes.some(({ leads }) => leads));
  home.restart();
  s.pass(9000);
  t.ok(home.leads);
});

t.test('a witness and a reader in the zone change nothing, and status says so', async (t) => {
  const { s, nodes } = led('bc');
  for (const role of [['--raft.witness', 'yes'], READER])
    s.join(s.add('a', ...prefer('a'), ...role), nodes[0]);
  s.pass(10_000);
  t.equal(raftOf(nodes[0]).term, 1);
  t.match(await s.admin('status', nodes[0]), /no voter with data is there.*exit 0/s);
});

t.test('a zone may have any name, and needs no new feature level', async (t) => {
  const s = new Regions(['--raft.max-feature-level', '3']);
  const nodes = s.group('bcü', ...prefer('ü'));
  s.pass(9000);
  t.ok(nodes[2].leads);
});
