import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import type { Reply } from '../../../src/resp/reply.ts';
import { Load } from '../../support/load.ts';
import {
  eventually,
  freePort,
  OWN_STANDALONE_PORT,
  RealCluster,
} from '../../support/real-cluster.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';
import { Faults, PATIENCE, progress, threeNodes } from './faults.ts';
import { type Example, exampleText, startHaproxy, WITHOUT_HAPROXY } from './haproxy.ts';

/** Commands in the pipeline of each connection. */
const DEPTHS = [1, 1, 1, 8, 8, 8];
const PAUSE_MS = 10;
const options = { skip: WITHOUT_HAPROXY, timeout: 300_000 };

t.setTimeout(900_000);

/** Connections that increment a key. One that is closed is replaced, and repeats no command. */
class Increments {
  readonly values: number[] = [];
  readonly errors = new Set<string>();
  unanswered = 0;
  readonly #answered = DEPTHS.map(() => 0);
  readonly #clients: RespClient[] = [];
  readonly #load = new Load();

  constructor(port: number, key: string) {
    for (const [i, depth] of DEPTHS.entries()) {
      const pipeline = Buffer.concat(new Array(depth).fill(encodeCommand(['INCR', key])));
      this.#load.add(async () => {
        if (this.#clients[i]?.closed !== false) this.#clients[i] = await RespClient.connect(port);
        const client = this.#clients[i];
        client.write(pipeline);
        const replies = await Promise.allSettled(
          Array.from({ length: depth }, () => client.next()),
        );
        for (const reply of replies) this.#note(i, reply);
        await sleep(PAUSE_MS);
      });
    }
  }

  #note(connection: number, reply: PromiseSettledResult<Reply>): void {
    if (reply.status === 'rejected') this.unanswered++;
    else if (typeof reply.value !== 'number') this.errors.add(replyText(reply.value));
    else {
      this.values.push(reply.value);
      this.#answered[connection] = (this.#answered[connection] ?? 0) + 1;
    }
  }

  progress(): Promise<void> {
    return progress('every connection', () => this.#answered, 20);
  }

  async stop(): Promise<void> {
    await this.#load.stop();
    for (const client of this.#clients) client.close();
  }
}

interface Setup {
  readonly cluster: RealCluster;
  readonly faults: Faults;
  readonly port: number;
}

async function setUp(t: Test, example: Example): Promise<Setup> {
  const cluster = await threeNodes(t, 'no');
  const ports = example === 'any-node' ? cluster.standalonePorts : cluster.ports;
  const { port, up } = await startHaproxy(t, exampleText(example), ports);
  if (example === 'leader-only') {
    await eventually('the first checks', () => up().length === 1 || undefined, PATIENCE);
  }
  return { cluster, faults: new Faults(cluster), port };
}

/** Runs the steps under load; every connection must work before and after each. */
async function underLoad(
  t: Test,
  { cluster, port }: Setup,
  steps: readonly (() => Promise<unknown>)[],
): Promise<{ errors: string[]; unanswered: number; appliedUnanswered: number }> {
  const increments = new Increments(port, t.name);
  try {
    await increments.progress();
    for (const step of steps) {
      await step();
      await increments.progress();
    }
  } finally {
    await increments.stop();
  }
  const { values, errors, unanswered } = increments;
  const counter = Number(await (await cluster.leader()).call('GET', t.name));
  t.comment(`${values.length} replies, ${unanswered} commands unanswered, counter ${counter}`);
  t.equal(new Set(values).size, values.length, 'no two replies are the same');
  t.ok(counter >= values.length, 'no answered increment is lost');
  return { errors: [...errors], unanswered, appliedUnanswered: counter - values.length };
}

function rollingRestart(t: Test, { cluster, faults }: Setup): (() => Promise<unknown>)[] {
  return cluster.nodes.map((node) => async () => t.equal(await faults.restart(node), 0));
}

t.test('any-node.cfg', options, async (t) => {
  const setup = await setUp(t, 'any-node');
  const { faults, port } = setup;

  await t.test('a leadership transfer goes unnoticed', options, async (t) => {
    const waiter = await RespClient.connect(port);
    t.teardown(() => waiter.close());
    const popped = waiter.call('BLPOP', 'list', '0').catch(String);
    const seen = await underLoad(t, setup, [() => faults.transfer()]);
    t.same(seen, { errors: [], unanswered: 0, appliedUnanswered: 0 });
    await (await setup.cluster.leader()).call('RPUSH', 'list', 'element');
    t.same(await popped, ['list', 'element'], 'a blocked client kept waiting');
  });

  await t.test('a rolling restart answers every command that runs', options, async (t) => {
    const seen = await underLoad(t, setup, rollingRestart(t, setup));
    t.same(seen.errors, []);
    t.equal(seen.appliedUnanswered, 0);
  });

  await t.test('a leader kill closes connections, and gives no error reply', options, async (t) => {
    const seen = await underLoad(t, setup, [() => faults.kill()]);
    t.same(seen.errors, []);
    t.ok(seen.appliedUnanswered <= seen.unanswered, 'nothing ran twice');
  });
});

t.test('leader-only.cfg', options, async (t) => {
  const setup = await setUp(t, 'leader-only');
  const { faults } = setup;

  await t.test('a deposed leader sends its clients away without an error', options, async (t) => {
    const idle = await RespClient.connect(setup.port);
    t.teardown(() => idle.close());
    const closed = () => eventually('the disconnect', () => idle.closed || undefined, PATIENCE);
    const seen = await underLoad(t, setup, [() => faults.transfer(), closed]);
    t.same(seen.errors, []);
    t.equal(seen.appliedUnanswered, 0, 'every command that ran was answered');
  });

  await t.test('clients go on after a transfer', options, async (t) => {
    const seen = await underLoad(t, setup, [() => faults.transfer()]);
    t.same(seen.errors, []);
    t.equal(seen.appliedUnanswered, 0, 'every command that ran was answered');
  });

  await t.test('a leader that stops answers every command that runs', options, async (t) => {
    const restart = async () => t.equal(await faults.restart(await setup.cluster.leader()), 0);
    const seen = await underLoad(t, setup, [restart]);
    t.same(seen.errors, []);
    t.equal(seen.appliedUnanswered, 0);
  });

  await t.test('clients find the new leader after a kill', options, async (t) => {
    const seen = await underLoad(t, setup, [() => faults.kill()]);
    t.ok(seen.appliedUnanswered <= seen.unanswered, 'nothing ran twice');
  });
});

t.test('with a password, the checks pass only a node that can serve', options, async (t) => {
  const words = ['--requirepass', 'secret', OWN_STANDALONE_PORT];
  const cluster = await RealCluster.start(1, words, 'secret');
  t.teardown(() => cluster.stop());
  const member = await cluster.leader();
  for (const example of ['any-node', 'leader-only'] as const) {
    const text = exampleText(example).replaceAll('#tcp-check', 'tcp-check');
    const user = /ACL SETUSER (.*)/.exec(text)?.[1]?.split(' ') ?? [];
    await member.call('ACL', 'SETUSER', ...user);
    // It lets the check log in, but belongs to no cluster.
    const outsider = await cluster.newcomer([...words, '--user', ...user]);
    await outsider.start();
    const kind = example === 'any-node' ? 'standalonePort' : 'port';
    const ports = [member[kind], outsider[kind], await freePort()];
    const haproxy = await startHaproxy(t, text, ports);
    // HAProxy checks its servers in order.
    await eventually('the first checks', () => haproxy.up().length < 2 || undefined, PATIENCE);
    t.same(haproxy.up(), ['node1'], example);
    const client = await RespClient.connect(haproxy.port);
    t.teardown(() => client.close());
    t.match(replyText(await client.call('SET', 'key', 'value')), /^NOAUTH/);
    await client.ok('AUTH', 'secret');
    t.equal(replyText(await client.call('SET', 'key', 'value')), 'OK');
    await member.call('ACL', 'DELUSER', 'haproxy');
  }
});
