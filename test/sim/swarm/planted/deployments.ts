/** Bugs in the features of deployments. `deployments/features.test.ts` plays these runs without them. */
import { Connection } from '../../../../src/client/connection.ts';
import { DirectoryLogins } from '../../../../src/features/ldap/directory-logins.ts';
import { SentinelView } from '../../../../src/features/sentinel/view.ts';
import { RdbEnvelope } from '../../../../src/redis-files/rdb-writer.ts';
import { Freshness } from '../../../../src/replica/reads/freshness.ts';
import { Replica } from '../../../../src/replica/replica.ts';
import { Access } from '../../../../src/server/access/access.ts';
import { type Bug, type Bugs, inScenario } from './bug.ts';

/** A call to another server is answered with OK, but not sent. */
const dropping = (name: RegExp): Bug['method'] => [
  Connection,
  'queue',
  (queue, words, ...rest) => queue(name.test(words[0]) ? ['SELECT', '0'] : words, ...rest),
];

export const DEPLOYMENT_BUGS: Bugs = {
  'scripts-unrestricted': {
    method: [Access, 'restricts', () => false],
    caught: [inScenario({ clients: ['users'], groups: [1, 1] }), /allows .*EVAL/],
  },
  'certificate-ignored': {
    method: [Access, 'identify', () => {}],
    caught: [inScenario({ clients: ['tls'] }), /answers default/],
  },
  'any-ldap-password': {
    method: [
      DirectoryLogins,
      'logIn',
      (logIn, login) => logIn({ ...login, done: () => login.done('accepted') }),
    ],
    caught: [inScenario({ clients: ['ldap'], groups: [1, 1] }), /answers OK to the password/],
  },
  'sentinel-sees-only-itself': {
    method: [
      SentinelView,
      'cluster',
      (cluster) => ({ nodes: cluster().nodes.filter(({ myself }) => myself) }),
    ],
    caught: [inScenario({ clients: ['sentinel'], steps: ['transfer'] }), /Sentinel port/],
  },
  'migrate-sends-nothing': {
    method: dropping(/^RESTORE/),
    caught: [inScenario({ clients: ['migrate'], groups: [1] }), /the target \[\]/],
  },
  'slot-import-dropped': {
    method: dropping(/^RAFT.IMPORT/),
    caught: [
      inScenario({ clients: ['external-sharding'], groups: [1, 1] }),
      /^history: (stale|twice)/,
    ],
  },
  'stop-without-transfer': {
    method: [Replica, 'transfer', () => 'planted'],
    caught: [inScenario({ steps: ['graceful-restart'] }), /without a transfer/],
  },
  'staleness-unbounded': {
    method: [Freshness, 'requiredIndex', () => 0],
    caught: [
      inScenario({ steps: ['reader', 'partition', 'partition'], groups: [1] }),
      /beyond its bound/,
    ],
  },
  'export-renames-key': {
    method: [
      RdbEnvelope,
      'body',
      (body, bytes) =>
        body(Buffer.from(bytes.latin1Slice().replace('counter', 'another'), 'latin1')),
    ],
    caught: [inScenario({ steps: ['export'], groups: [1, 1] }), /^history: stale/],
  },
};
