/** Each of these features does its work in a short run, and finds a bug that is planted in the same run. */
import t from 'tap';
import { Prng } from '../../../../src/base/prng.ts';
import { Connection } from '../../../../src/client/connection.ts';
import { RdbEnvelope } from '../../../../src/redis-files/rdb-writer.ts';
import { Replica } from '../../../../src/replica/replica.ts';
import { Access } from '../../../../src/server/access/access.ts';
import { DirectoryLogins } from '../../../../src/server/access/directory-logins.ts';
import { SentinelView } from '../../../../src/server/sentinel/view.ts';
import { play } from '../play.ts';
import { DEPLOYMENTS } from './features.ts';

/** A call to another server is answered with OK, but not sent. */
const dropping = (name: RegExp) => [
  Connection,
  'queue',
  (queue, words, ...rest) => queue(name.test(words[0]) ? ['SELECT', '0'] : words, ...rest),
];

/** `bug`: a class, one of its methods, and what runs in its place, which also gets the original. */
const CASES = [
  {
    clients: ['users'],
    groups: [1, 1],
    count: 'permissions judged',
    bug: [Access, 'restricts', () => false],
    finds: /allows .*EVAL/,
  },
  {
    clients: ['tls'],
    count: 'logins by certificate',
    bug: [Access, 'identify', () => {}],
    finds: /answers default/,
  },
  {
    clients: ['ldap'],
    groups: [1, 1],
    count: 'LDAP logins',
    bug: [
      DirectoryLogins,
      'logIn',
      (logIn, login) => logIn({ ...login, done: () => login.done('accepted') }),
    ],
    finds: /answers OK to the password/,
  },
  {
    clients: ['sentinel'],
    steps: ['transfer'],
    count: 'switches heard',
    bug: [
      SentinelView,
      'cluster',
      (cluster) => ({ nodes: cluster().nodes.filter(({ myself }) => myself) }),
    ],
    finds: /Sentinel port/,
  },
  {
    clients: ['migrate'],
    groups: [1],
    count: 'keys migrated',
    bug: dropping(/^RESTORE/),
    finds: /the target \[\]/,
  },
  {
    clients: ['external-sharding'],
    groups: [1, 1],
    count: 'slots moved key by key',
    bug: dropping(/^RAFT.IMPORT/),
    finds: /^stale|^twice/,
  },
  {
    clients: ['cross-vectors'],
    groups: [1, 1],
    settings: { 'raft.standalone-port': '6400' },
    count: 'vector searches',
  },
  {
    steps: ['graceful-restart'],
    count: 'stops judged',
    bug: [Replica, 'transfer', () => 'planted'],
    finds: /without a transfer/,
  },
  { steps: ['upgrade', 'upgrade'], groups: [3, 1], count: 'groups upgraded' },
  {
    steps: ['export'],
    groups: [1, 1],
    count: 'exports read',
    bug: [
      RdbEnvelope,
      'body',
      (body, bytes) =>
        body(Buffer.from(bytes.latin1Slice().replace('counter', 'another'), 'latin1')),
    ],
    finds: /^stale/,
  },
  { steps: ['recover'], groups: [3, 1], count: 'groups recovered' },
];

function scenarioOf({ clients = ['pipelines'], steps = [], groups = [3], settings = {} }) {
  const draft = {
    shape: { groups },
    settings: { 'raft.follower-proxy': 'yes', ...settings },
    features: [...clients, ...steps],
  };
  for (const { chance, draw } of DEPLOYMENTS.settings)
    if (chance(draft) === 1) Object.assign(draft.settings, draw(new Prng(1, 1), draft));
  return {
    ...draft,
    seed: 1,
    clocks: 'right',
    hasHome: false,
    clients: clients.map((name) => ({ name, seed: 1 })),
    steps: steps.map((name, i) => ({ name, seed: 1, at: 1500 + 500 * i })),
  };
}

for (const { count, bug, finds, ...uses } of CASES) {
  t.test(`${(uses.clients ?? uses.steps)[0]}: a run has ${count}`, async (t) => {
    const { problem, counts } = await play(scenarioOf(uses));
    t.equal(problem, null);
    t.ok(counts[count]);
    if (bug === undefined) return;
    const [{ prototype }, name, replacement] = bug;
    const original = prototype[name];
    t.teardown(() => {
      prototype[name] = original;
    });
    prototype[name] = function (...args) {
      return replacement(original.bind(this), ...args);
    };
    t.match((await play(scenarioOf(uses))).problem?.text, finds);
  });
}

t.test('clients go on after a quiet minute on slow links', async (t) => {
  const { problem, virtualMs } = await play(
    scenarioOf({ steps: ['slow-links', 'quiet', 'move'], groups: [1, 1] }),
  );
  t.equal(problem, null);
  t.ok(virtualMs > 60_000);
});
