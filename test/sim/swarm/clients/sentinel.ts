/** Clients that find the leader through the Sentinel ports: by asking, and by `+switch-master`. */
import type { Prng } from '../../../../src/base/prng.ts';
import { SimClient } from '../../sim-client.ts';
import { isUndisturbed } from '../actions/restarts.ts';
import { Connection, type Words } from '../connection.ts';
import type { Feature, Setting } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { slotOf, TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys } from '../settings.ts';
import { counterKey, newHistory, pipelines } from './counters.ts';
import { loginAt, sendTo } from './direct.ts';
import { repeat } from './pace.ts';

const PORT = 26379;
const GET_MASTER: Words = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'];
/** Milliseconds in which a subscriber of a healthy group must know its leader. */
const NOTICE = 5000;

export const SENTINEL_SETTING: Setting = {
  chance: ({ features }) => Number(features.includes('sentinel')),
  draw: () => ({ 'raft.sentinel-port': `${PORT}` }),
};

/** Asks a node's process for the master once, and from then on only listens. */
class Subscriber {
  /** `host:port` */
  master: string | null = null;
  readonly client: SimClient;
  readonly #node: Node;
  readonly #replica: Node['replica'];

  constructor(run: Run, node: Node) {
    this.#node = node;
    this.#replica = node.replica;
    this.client = new SimClient({
      world: run.clientMachine.world,
      addresses: [{ ...node.address, port: PORT }],
      reconnectDelay: 60_000,
      greeting: [loginAt(node), ['HELLO', '3']],
      push: ({ items: [kind, , text] }) => {
        if (kind !== 'message') return;
        this.master = String(text).split(' ').slice(3).join(':');
        run.count('switches heard');
      },
    });
    // The confirmation of SUBSCRIBE is a push, so the next reply is taken for its own.
    this.client.send(['SUBSCRIBE', '+switch-master'], ({ reply }) => {
      if (Array.isArray(reply)) this.master = reply.join(':');
    });
    this.client.send(GET_MASTER, () => {});
  }

  get isCurrent(): boolean {
    return this.client.connection === 1 && this.#node.replica === this.#replica;
  }
}

const newSubscribers = (): Map<Node, Subscriber> => new Map();

/** Until a leader records new addresses, a witness may have the one that the log gives a data member. */
function isKnownWitness({ replica }: Node, other: Node | undefined): boolean {
  if (other?.isWitness !== true) return false;
  const listed = replica?.raft.configuration.members.filter(
    ({ host }) => host === other.address.host,
  );
  return listed?.some(({ isWitness }) => isWitness) === true;
}

async function findAndWrite(run: Run, random: Prng, node: Node): Promise<void> {
  const { group } = node;
  const [start, leader] = [run.now, group?.leader];
  const [, found] = await sendTo(run, { ...node.address, port: PORT }, [loginAt(node), GET_MASTER]);
  const master = Array.isArray(found)
    ? run.fleet.nodes.find(({ at }) => at === found.join(':'))
    : undefined;
  const isSettled = node.isVoter && leader === group?.leader && isUndisturbed(run, start);
  if (isKnownWitness(node, master) || (isSettled && master !== leader))
    run.fail('status', `the Sentinel port of ${node.name} names ${found}, but ${leader?.at} leads`);
  const tag = pick(
    random,
    TAGS.filter((one) => group?.serves(slotOf(one))),
  );
  if (master === undefined || tag === undefined) return;
  const [history, key] = [run.state(newHistory), counterKey(run, tag)];
  const connection = new Connection(run, random, { node: master });
  const role = await connection.call('ROLE');
  // While it was connecting, another cluster may have taken the address.
  if (role.value?.[0] !== 'master' || master.isForeign) return connection.close();
  const result = await connection.call('INCR', key);
  connection.close();
  history.record(run, ++history.clients, { kind: 'incr', key }, result);
  run.count('masters found');
}

export const sentinel: Feature = {
  name: 'sentinel',
  chance: 0.2,
  fits: (draft) => 'raft.sentinel-port' in draft.settings && keepsLastingKeys(draft),
  run(run, random) {
    const subscribers = run.state(newSubscribers);
    return repeat(run, random, 150, async () => {
      const node = pick(
        random,
        run.fleet.nodes.filter(({ isVoter }) => isVoter),
      );
      if (node === undefined) return;
      if (!subscribers.get(node)?.isCurrent) {
        subscribers.get(node)?.client.close();
        subscribers.set(node, new Subscriber(run, node));
      }
      await findAndWrite(run, random, node);
    });
  },
  async check(run) {
    for (const [node, subscriber] of run.state(newSubscribers)) {
      const isRight = (): boolean =>
        !subscriber.isCurrent ||
        node.isStray ||
        [null, node.group?.leader?.at].includes(subscriber.master);
      if (!(await run.tasks.until(isRight, NOTICE)))
        run.fail(
          'status',
          `a Sentinel subscriber of ${node.name} still takes ${subscriber.master} for the master`,
        );
    }
    await pipelines.check(run);
  },
};
