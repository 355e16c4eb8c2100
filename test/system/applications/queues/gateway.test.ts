import t from 'tap';
import type { RealNode } from '../../../support/real-cluster.ts';
import { startGateway } from '../../../support/real-gateway.ts';
import { Faults, PATIENCE } from '../../failover/faults.ts';
import { SHAPES, startGroups } from '../../failover/gateway/shapes.ts';
import { drain, noticedNothing, reporting, startQueues, working } from './steps.ts';

const timeout = 900_000;

t.setTimeout(2 * timeout);

/** Follows a gateway's connections by their ids, which it never gives out twice. */
class Census {
  /** These were open at two looks in a row. Others are short by design, as RQ has one for each job. */
  readonly lasting: Map<string, string> = new Map();
  readonly #gateway: RealNode;
  #open: Map<string, string> = new Map();

  constructor(gateway: RealNode) {
    this.#gateway = gateway;
  }

  async look(): Promise<void> {
    const lines = String(await this.#gateway.call('CLIENT', 'LIST')).split('\n');
    const own = lines.filter((line) => line.includes(` laddr=127.0.0.1:${this.#gateway.port} `));
    const open = new Map(own.map((line) => [line.split(' ')[0], line]));
    for (const [id, line] of open) if (this.#open.has(id)) this.lasting.set(id, line);
    this.#open = open;
  }

  get closed(): string[] {
    return [...this.lasting].filter(([id]) => !this.#open.has(id)).map(([, line]) => line);
  }

  toString(): string {
    return `${this.closed.length} of ${this.lasting.size} lasting connections closed`;
  }
}

for (const [shape, count] of Object.entries(SHAPES)) {
  t.test(`${shape}: job queues at a gateway outlast a rolling restart`, { timeout }, async (t) => {
    const groups = await startGroups(t, count);
    const gateway = await startGateway(t, groups[0].ports);
    const queues = startQueues(t, gateway.port);
    const census = new Census(gateway);
    const work = (): Promise<void> => working(queues).then(() => census.look());
    await reporting(t, census, queues, async () => {
      await work();
      await work();
      for (const group of groups) {
        // This is the worst order: a node that leads is restarted as soon as it does.
        for (const left = new Set(group.nodes); left.size > 0; ) {
          const leader = await group.leader(PATIENCE);
          const [node] = left.has(leader) ? [leader] : left;
          left.delete(node);
          t.equal(await new Faults(group).restart(node), 0, 'the node ends in good order');
          await work();
        }
      }
      await drain(queues);
      await census.look();
    });
    t.ok(census.lasting.size >= 2 * queues.length, 'workers and producers keep connections');
    t.same(census.closed, [], 'none of them reconnects');
    for (const queue of queues) {
      noticedNothing(t, queue);
      t.same(queue.workerErrors, [], `${queue.name}: no error in the worker`);
      t.equal(queue.completed().length, queue.enqueued.length, `${queue.name}: no job runs twice`);
    }
  });
}
