/** How the nodes show their gateways to an operator. */
import t from 'tap';
import { clusterStatus } from '../http/cluster-status.ts';
import { HTTP, nameOf, Web } from '../http/support.ts';
import { oneGroup, severalGroups } from './gateway.ts';

/** A gateway reports its clients at most once a second, and an idle one looks about once a second. */
const REPORTED = 2000;

t.test('every view lists each gateway once, whichever group is its home', async (t) => {
  const { cluster, groups, start, through, pass } = severalGroups(1, [3, 1, 1], HTTP);
  const [quiet, busy] = [start(), start([], groups[1].nodes)];
  for (let i = 0; i < 2; i++) through(busy).call('PING');
  pass(REPORTED);
  const expected = [
    [nameOf(busy), 'default', 2],
    [nameOf(quiet), 'default', 0],
  ];
  const facts = ({ total, items }) => [
    total,
    items.map((one) => [one.address, one.user, one.clients]),
  ];
  const follower = cluster.nodes.find((node) => node !== cluster.leader());
  t.same(facts(new Web(cluster, follower).cluster.gateways), [2, expected]);
  const { gateways } = JSON.parse((await clusterStatus(groups, follower, true)).text);
  t.same(facts(gateways), [2, expected]);
  const { text } = await clusterStatus(groups, follower);
  t.match(
    text,
    new RegExp(`\n2 gateways:\n  gateway +${nameOf(busy)} +[\\d.]+, user default, 2 clients\n`),
  );
  const nodes = [follower, ...groups.map((group) => group.leader())];
  t.same(
    nodes.map((node) => new Web(cluster, node).metrics.balsa_gateways),
    [0, 1, 1, 0],
  );
  t.same(
    nodes.map((node) => through(node).info('raft').raft_gateways),
    ['0', '1', '1', '0'],
  );
});

t.test('a gateway that freezes or dies leaves the list, and is never a problem', async (t) => {
  const { cluster, groups, start, pass } = oneGroup(2, HTTP);
  const web = new Web(cluster, cluster.leader());
  const [frozen, dead] = [start(), start()];
  frozen.machine.pause(60_000);
  dead.crash('power');
  for (let i = 0; i < 8; i++) {
    pass(2500);
    t.same(web.cluster.problems, []);
  }
  t.same(web.cluster.gateways, { total: 0, items: [] });
  const { code, text } = await clusterStatus(groups, cluster.leader());
  t.equal(code, 0);
  t.notMatch(text, 'gateway');
});

t.test('of many gateways, the text shows those with the most clients', async (t) => {
  const { cluster, groups, start, through, pass } = oneGroup(3);
  const last = Array.from({ length: 12 }, () => start()).at(-1);
  through(last).call('PING');
  pass(REPORTED);
  const { text } = await clusterStatus(groups, cluster.leader());
  t.match(
    text,
    `12 gateways, of which the 10 with the most clients (--json lists 12):\n  gateway   ${nameOf(last)}`,
  );
  t.equal(text.match(/^ {2}gateway /gm).length, 10);
});
