import type { Prng } from '../../../../src/base/prng.ts';
import { isInCluster } from '../checks/observer.ts';
import { Connection } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { spreadPrefix, TAGS } from '../keys.ts';
import { pick, shuffled } from '../random.ts';
import type { Run } from '../run.ts';
import { levelOf } from '../settings.ts';
import { inTransaction } from './commands.ts';
import { hasSucceeded, lastOf } from './cross-group/spread.ts';
import { repeat } from './pace.ts';

/** Milliseconds after the recovery within which every message must have arrived. */
const DELIVERY_LIMIT = 15_000;
const SUBSCRIBERS = 6;
const ROOMS = 'room:';

const newSubscribers = (): Subscriber[] => [];

/** One connection. It owes its client all that is published after its subscription, unless it is closed. */
class Subscriber {
  readonly connection: Connection;
  readonly heard = new Set<string>();
  readonly owed: string[] = [];
  node: Node | null = null;
  isStandalone = false;
  since = 0;

  constructor(run: Run, random: Prng, key: string, node: Node) {
    const push = ({ items }) => {
      if (!items[0].endsWith('message')) return;
      const [channel, text] = items.slice(-2);
      // A key that moves is announced again, so only a message can be told to have come twice.
      if (channel.startsWith('__key')) this.heard.add(`${text} ${channel.split(key)[1]}`);
      else if (this.heard.has(`${items[0]} ${text}`))
        run.fail('history', `${items[0]} ${text} arrives twice at ${this.node?.name}`);
      else this.heard.add(`${items[0]} ${text}`);
    };
    // A confirmation is no reply, except inside a transaction.
    const subscribe = inTransaction([
      ['SUBSCRIBE', `${ROOMS}1`],
      ['PSUBSCRIBE', `${ROOMS}*`, `__keyspace@0__:${key}*`],
    ]);
    const greeting = () => [['HELLO', '3'], ...subscribe];
    this.connection = new Connection(run, random, {
      node,
      isStandalone: node.isGateway || random.chance(0.6),
      push,
      greeting,
      client: 'subscriber',
    });
  }

  get missing(): string[] {
    return this.connection.isOpen ? this.owed.filter((one) => !this.heard.has(one)) : [];
  }
}

async function subscribe(run: Run, random: Prng, key: string, at: Node): Promise<Subscriber[]> {
  const subscriber = new Subscriber(run, random, key, at);
  const ping = await subscriber.connection.call('PING');
  const { node, isStandalone } = ping;
  if (hasSucceeded(ping) && node.isServing && hasJoined(node) && isAtLevelFour(run))
    return [Object.assign(subscriber, { node, isStandalone, since: run.now })];
  subscriber.connection.close();
  return [];
}

function takesSubscribers({ fleet }: Run, node: Node): boolean {
  const { isServing, isGateway, isWitness, machine, group } = node;
  return isServing && !isWitness && !machine.isPaused && (isGateway || isInCluster(fleet, group));
}

/** A new group is a cluster of its own until it has the slot map, even if the others know it already. */
function hasJoined({ group, isGateway }: Node): boolean {
  return isGateway || group.slots !== null || group.holdsAll;
}

/** A node that lags may not know yet that its group has given slots away. */
function isUnsharded({ replica, group }: Node): boolean {
  return replica?.keyspace.slots === null && group.slots === null;
}

function isAtLevelFour({ fleet }: Run): boolean {
  return fleet.nodes.every(({ replica }) => (replica?.keyspace.level ?? 4) >= 4);
}

/** Subscribers of a channel, a pattern and keyspace notifications hear everything, or are disconnected. */
export const subscribers: Feature = {
  name: 'subscribers',
  chance: 0.3,
  fits: (draft) => levelOf(draft) > 3,
  async run(run, random) {
    const key = `${spreadPrefix(pick(random, TAGS))}announced:`;
    const publisher = new Connection(run, random);
    let open: Subscriber[] = [];
    let count = 0;
    // With a single subscriber, messages may bypass the log.
    const most = random.chance(0.25) ? 1 : SUBSCRIBERS;
    const { settings, steps } = run.scenario;
    // The action config-set may switch notifications off.
    const isAnnounced =
      'notify-keyspace-events' in settings && steps.every(({ name }) => name !== 'config-set');
    await repeat(run, random, 60, async () => {
      if (random.chance(0.02)) open.find(({ missing }) => missing.length === 0)?.connection.close();
      open = open.filter(({ connection }) => connection.isOpen);
      const free = run.fleet.servers.filter(
        (node) => takesSubscribers(run, node) && open.every((one) => one.node !== node),
      );
      for (const node of shuffled(random, free).slice(0, most - open.length))
        open.push(...(await subscribe(run, random, key, node)));
      const text = `${++count}`;
      const publish = ['PUBLISH', `${ROOMS}1`, text];
      const isWrite = isAnnounced && random.chance(0.3);
      const commands = isWrite
        ? inTransaction([
            ['SET', key + text, ''],
            ['DEL', key + text],
          ])
        : pick(random, [[publish], [publish], inTransaction([publish])]);
      const sent = await lastOf(publisher, commands);
      if (!hasSucceeded(sent) || !sent.node.isServing) return;
      for (const { owed, isStandalone, node } of open) {
        // The main port has the notifications of its own group only.
        if (!isWrite) owed.push(`message ${text}`, `pmessage ${text}`);
        else if (isStandalone || isUnsharded(node)) owed.push(`set ${text}`);
      }
    });
    publisher.close();
    for (const one of open) {
      if (one.missing.length > 0) run.state(newSubscribers).push(one);
      else one.connection.close();
      for (const _ of one.heard) run.count('messages heard');
    }
  },
  async check(run) {
    const late = run.state(newSubscribers);
    await run.tasks.until(() => late.every(({ missing }) => missing.length === 0), DELIVERY_LIMIT);
    for (const one of late) {
      // A machine that has died silently leaves its connections open until they are used.
      if (one.missing.length > 0) await one.connection.call('PING');
      const [first] = one.missing;
      if (first !== undefined)
        run.fail(
          'history',
          `${first} misses a subscriber that is at ${one.node.name} since ${one.since} ms`,
        );
      one.connection.close();
    }
  },
};
