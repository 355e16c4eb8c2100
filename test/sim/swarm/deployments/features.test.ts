/** Each of these features does its work in a short run. */
import t from 'tap';
import { scenarioOf } from '../outline.ts';
import { play } from '../play.ts';

const CASES = [
  { clients: ['users'], groups: [1, 1], count: 'permissions judged' },
  { clients: ['tls'], count: 'logins by certificate' },
  { clients: ['ldap'], groups: [1, 1], count: 'LDAP logins' },
  { clients: ['sentinel'], steps: ['transfer'], count: 'switches heard' },
  { clients: ['migrate'], groups: [1], count: 'keys migrated' },
  { clients: ['external-sharding'], groups: [1, 1], count: 'slots moved key by key' },
  {
    clients: ['cross-vectors'],
    groups: [1, 1],
    settings: { 'raft.standalone-port': '6400' },
    count: 'vector searches',
  },
  { steps: ['graceful-restart'], count: 'stops judged' },
  { steps: ['upgrade', 'upgrade'], groups: [3, 1], count: 'groups upgraded' },
  { steps: ['export'], groups: [1, 1], count: 'exports read' },
  { steps: ['leader-zone'], count: 'returns to a preferred zone' },
  { steps: ['reader'], count: 'bounded reads' },
  { steps: ['recover'], groups: [3, 1], count: 'groups recovered' },
];

for (const { count, ...uses } of CASES) {
  t.test(`${(uses.clients ?? uses.steps)[0]}: a run has ${count}`, async (t) => {
    const { problem, counts } = await play(scenarioOf(uses));
    t.equal(problem, null);
    t.ok(counts[count]);
  });
}

t.test('clients go on after a quiet minute on slow links', async (t) => {
  const { problem, virtualMs } = await play(
    scenarioOf({ steps: ['slow-links', 'quiet', 'move'], groups: [1, 1] }),
  );
  t.equal(problem, null);
  t.ok(virtualMs > 60_000);
});
