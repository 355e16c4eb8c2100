/** Other nodes answer with JSON of the wrong shape. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import type { Answer } from '../../../src/server/status/questions.ts';
import { mutationsOf } from '../../base/peer-json/mutations.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';
import { HTTP, Web } from './support.ts';

const cluster = sharded(1, [2, 1], [...HTTP, ...STANDALONE]);
const asker = cluster.leader(0);
const client = new PlainClient(cluster.simulation, asker);
const web = new Web(cluster.groups[0], asker);
let damage = (answer: Answer): unknown => answer;

// A node trusts its own answers, so only those that leave it are damaged.
for (const node of cluster.nodes.filter((one) => one !== asker)) {
  const { answerers } = node.server.status;
  const kinds =
    node === cluster.leader(1)
      ? ['group', 'group-stats']
      : ['node', 'stats', 'events', 'standalone'];
  for (const kind of kinds) {
    const answerer = answerers.get(kind);
    answerers.set(kind, (question, done) => answerer(question, (answer) => done(damage(answer))));
  }
}

t.test('a command for all nodes fails if one answer is malformed', async (t) => {
  for (const answer of [null, {}, { status: 200 }, { status: 200, value: ['+OK\r\n'] }]) {
    damage = () => answer;
    t.match(client.call('CONFIG', 'RESETSTAT'), /^-ERR .*answer.* must /);
  }
  damage = (answer) => answer;
  t.equal(client.call('CONFIG', 'RESETSTAT'), 'OK');
});

t.test('the views of the cluster outlast damaged reports', async (t) => {
  const random = new Prng(1, 1);
  damage = (answer) => {
    const all = [...mutationsOf(answer)];
    return all[random.below(all.length)] ?? null;
  };
  const statuses = new Set<number>();
  for (let round = 0; round < 20; round++) {
    cluster.pass(600);
    for (const path of ['/api/v1/cluster', '/api/v1/cluster/stats', '/api/v1/events', '/metrics'])
      statuses.add(web.send(path).status);
  }
  t.same([...statuses], [200]);
});

t.test("a malformed detail in a group's answer fails a read across groups", async (t) => {
  damage = (answer) => answer;
  const { stringify } = JSON;
  const { restore } = t.capture(JSON, 'stringify', (value) =>
    value?.span ? '{"span":' : stringify(value),
  );
  const reply = client.call('MGET', 'a', 'b');
  restore();
  t.match(reply, /^-.*answer is not JSON/);
  t.same(client.call('MGET', 'a', 'b'), [null, null]);
});
