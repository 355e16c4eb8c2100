/** An LDAP account changes its group and logs in at any node. The directory is a model, behind `World`. */
import type { Prng } from '../../../../src/base/prng.ts';
import { isUndisturbed } from '../actions/restarts.ts';
import { Connection } from '../connection.ts';
import type { Feature, Setting } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { DIRECTORY_USER, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel } from '../settings.ts';
import { DENIED } from './commands.ts';
import { newDirectory, PASSWORD } from './directory.ts';
import { repeat } from './pace.ts';
import { defineUser } from './users.ts';

/** Each is a group of the directory, and a role that may write the keys that end in its name. */
const ROLES: readonly string[] = ['sales', 'support'];
/** Milliseconds in which a change that nobody waits for reaches all nodes of a healthy cluster. */
const SPREAD = 300;

export const LDAP_SETTING: Setting = {
  chance: ({ features }) => Number(features.includes('ldap')),
  draw: () => ({
    'ldap.servers': 'ldap://directory',
    'ldap.search_base': 'ou=people',
    'ldap.group_roles': ROLES.map((role) => `cn=${role} ${role}`).join(';'),
  }),
};

async function logIn(run: Run, random: Prng, knowsRoles: (node: Node) => boolean): Promise<void> {
  const state = pick(random, [...ROLES, ...ROLES, ...ROLES, 'gone', 'down']);
  run.state(newDirectory).state = state;
  const password = random.chance(0.85) ? PASSWORD : 'wrong';
  const isValid = ROLES.includes(state) && password === PASSWORD;
  const connection = new Connection(run, random, { client: 'restricted user' });
  const { error, node, start } = await connection.call('AUTH', DIRECTORY_USER, password);
  const isCertain = (): boolean => knowsRoles(node) && isUndisturbed(run, start - SPREAD);
  if (isValid ? DENIED.test(error) && isCertain() : error === '')
    run.fail(
      'history',
      `${node.name} answers ${error || 'OK'} to the password ${password} of an account that is ${state}`,
    );
  if (error === '') {
    run.count('LDAP logins');
    const tag = pick(random, TAGS);
    const results = await connection.send(ROLES.map((role) => ['SET', `{${tag}}${role}`, 'x']));
    for (const [i, { error }] of results.entries()) {
      if (
        connection.number === 1 &&
        isCertain() &&
        (ROLES[i] === state ? DENIED.test(error) : error === '')
      )
        run.fail(
          'history',
          `${node.name} answers ${error || 'OK'} when a member of ${state} writes for ${ROLES[i]}`,
        );
    }
  }
  connection.close();
  if (state === 'gone') await run.sleep(SPREAD);
}

export const ldap: Feature = {
  name: 'ldap',
  chance: 0.15,
  fits: (draft) =>
    isAboveFirstLevel(draft) &&
    ['ldap.servers', 'ldap.group_roles'].every((name) => name in draft.settings),
  prepare(run) {
    run.beforeStart.push((node) => {
      const { view } = node;
      node.view = (world) => ({
        ...view(world),
        directory: {
          ask(_settings, question, done) {
            const answer = run.state(newDirectory).answer(question);
            world.timers.after(run.simulation.random.below(20), () => done(answer));
          },
        },
      });
    });
  },
  async run(run, random) {
    const tests: ((node: Node) => boolean)[] = [];
    for (const role of ROLES) tests.push(await defineUser(run, random, role, '+set', `~*}${role}`));
    await repeat(run, random, 200, () =>
      logIn(run, random, (node) => tests.every((knows) => knows(node))),
    );
  },
};
