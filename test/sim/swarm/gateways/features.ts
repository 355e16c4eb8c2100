/** Gateways, through which the clients of the standalone port go, and the faults that hit only them. */
import type { Prng } from '../../../../src/base/prng.ts';
import { isUndisturbed } from '../actions/restarts.ts';
import { repeat } from '../clients/pace.ts';
import { Connection } from '../connection.ts';
import { disconnect, separate } from '../faults/network.ts';
import { keepDown, keepPaused } from '../faults/processes.ts';
import { anyNode, awaitTarget, duration, moment } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Settings } from '../fleet.ts';
import { TAGS } from '../keys.ts';
import { POLL } from '../periods.ts';
import { anyScale, between, pick } from '../random.ts';
import type { Run } from '../run.ts';
import { hasStandalonePort, levelOf } from '../settings.ts';
import { insist } from '../shapes.ts';
import { Gateway } from './gateway.ts';

const USER: Settings = { masteruser: 'gateway', masterauth: 'of-gateways' };
/** Milliseconds in which a gateway of a healthy cluster must open its port. */
const START = 10_000;
/** Milliseconds after an outage in which a gateway has its links again, and has asked for its messages. */
const RELINK = 3000;

const newLogin = (): Settings => ({});

function addGateway(run: Run): Gateway {
  const gateway = new Gateway(run, run.state(newLogin));
  run.addGateway(gateway);
  gateway.boot();
  return gateway;
}

/** Its login is a user of its own, or the default user. The password of the nodes would be refused. */
async function setUp(run: Run, random: Prng): Promise<void> {
  const { settings } = run.scenario;
  if ('raft.cluster-password' in settings || random.chance(0.5)) {
    const rules = ['on', `>${USER.masterauth}`, '~*', '&*', '+@all'];
    await insist(run, run.fleet.groups[0].leader, 'ACL', 'SETUSER', USER.masteruser, ...rules);
    Object.assign(run.state(newLogin), USER);
  } else if ('requirepass' in settings) run.state(newLogin).masterauth = settings.requirepass;
  run.logReaders.push((line, name) => {
    if (line.includes('subscribers that may have missed')) checkGap(run, name, line);
  });
  const all = Array.from({ length: between(random, 1, 2) }, () => addGateway(run));
  if (!(await run.tasks.until(() => all.every(({ isServing }) => isServing), START)))
    run.fail('recovery', 'a gateway of a healthy cluster does not open its port');
}

/** A node may disconnect subscribers that have missed a message. A failover must cost a gateway none. */
function checkGap(run: Run, name: string, line: string): void {
  const { fleet, availability, conditions, now } = run;
  const node = fleet.at(name);
  if (!node?.isGateway) return;
  const span = { node, start: now - RELINK, end: now };
  if (availability.wasNodeDown(span) || availability.wasDown(fleet.groups, span)) return;
  if (!conditions.held(['no-holder', 'cold-start'], span.start))
    run.fail('error', `${name} has reached all groups, and logs: ${line.replace(/.* [#*] /, '')}`);
}

/** A write has the copies that a majority needs, and no gateway is one of them. */
async function countCopies(run: Run, random: Prng, connection: Connection): Promise<void> {
  const { fleet, scenario } = run;
  const write = ['DEL', `{${pick(random, TAGS)}}waited`];
  const wanted = between(random, 1, 5);
  const [, { value, start, node }] = await connection.send([write, ['WAIT', `${wanted}`, '50']]);
  const hasReplicas = scenario.clients.some(({ name }) =>
    /^(replicas|standby|archive)$/.test(name),
  );
  if (typeof value !== 'number' || !isUndisturbed(run, start) || hasReplicas) return;
  const least = Math.min(...fleet.groups.map(({ voters }) => Math.floor(voters.length / 2)));
  const most = Math.max(...fleet.groups.map(({ members }) => members.length - 1));
  run.count('copies counted');
  if (value < least || value > most)
    run.fail('history', `WAIT counts ${value} copies at ${node.name}, and not ${least} to ${most}`);
}

/** The operator restarts a gateway that has lost its cluster, with the current addresses. */
async function supervise(run: Run): Promise<void> {
  for (; !run.isEnding; await run.sleep(POLL)) {
    for (const gateway of run.fleet.gateways) {
      gateway.learn();
      if (!gateway.isStranded) continue;
      run.say(`${gateway.name} is restarted with the current addresses`);
      run.count('gateways stranded');
      gateway.crash('kill');
      gateway.restart();
    }
  }
}

/** Waits for a gateway that serves, and lets `hit` strike it. */
function fault(
  feature: Omit<Feature, 'run'>,
  hit: (run: Run, random: Prng, gateway: Gateway) => unknown,
): Feature {
  return {
    maxSteps: 2,
    ...feature,
    async run(run, random) {
      await moment(run, random);
      const serving = () => run.fleet.gateways.filter(({ isServing }) => isServing);
      const gateway = await awaitTarget(run, () => pick(random, serving()));
      return gateway !== undefined && hit(run, random, gateway);
    },
  };
}

const FAULTS: readonly Feature[] = [
  fault({ name: 'gateway-crash', chance: 0.4 }, (run, random, gateway) =>
    keepDown(run, random, [gateway], anyScale(random, 1, 3000)),
  ),
  // No later process of it tells the leaders anything, so they must end all that it has left.
  fault({ name: 'gateway-loss', chance: 0.4 }, (run, _, gateway) => {
    run.say(`${gateway.name} is gone for good`);
    gateway.crash('power');
    run.observer.look();
    gateway.isRetired = true;
    addGateway(run);
  }),
  fault({ name: 'gateway-pause', chance: 0.4 }, (run, random, gateway) =>
    keepPaused(run, [gateway], Math.min(duration(random), 7000)),
  ),
  fault({ name: 'gateway-cut', chance: 0.5 }, (run, random, gateway) => {
    const node = anyNode(run, random);
    const others = pick(random, [[node], node?.group?.nodes, run.fleet.nodes]);
    if (node === undefined || others === undefined) return false;
    const [side, rest] = random.chance(0.5) ? [[gateway], others] : [others, [gateway]];
    return separate(run, side, duration(random), { others: rest, isOneWay: random.chance(0.4) });
  }),
  fault({ name: 'gateway-reset', chance: 0.6, maxSteps: 5 }, (run, random, gateway) =>
    disconnect(run, gateway, run.fleet.nodes, pick(random, ['both', 'half-open', 'swallow'])),
  ),
];

export const gateways: Feature = {
  name: 'gateways',
  chance: 0.2,
  steps: FAULTS,
  // External sharding, which refuses gateways, has no standalone port.
  fits: (draft) => hasStandalonePort(draft) && levelOf(draft) > 4,
  setUp,
  async run(run, random) {
    const connection = new Connection(run, random, { isStandalone: true });
    await Promise.all([
      repeat(run, random, 400, () => countCopies(run, random, connection)),
      supervise(run),
    ]);
    connection.close();
  },
};
