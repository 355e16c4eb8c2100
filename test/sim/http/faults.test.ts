import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import type { HttpRequest, HttpResponse } from '../../../src/world/http/http.ts';
import { pass, scene } from '../scene.ts';
import { HTTP, Web } from './support.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const STEPS = 80;
const POST = { method: 'POST' };
const READS = ['cluster', 'node', 'events', 'stats', 'slowlog', 'clients'];
const REQUESTS: readonly (readonly [string, Partial<HttpRequest>])[] = [
  ...READS.map((name) => [`/api/v1/${name}`, {}] as const),
  ['/metrics', {}],
  ['/readyz', {}],
];

for (let seed = 1; seed <= ROUNDS; seed++) {
  t.test(
    `every request is answered once, among restarts and snapshots (seed ${seed})`,
    async (t) => {
      const { cluster } = scene(seed, [...HTTP, '--raft.log-max-file-size', '4kb']);
      const random = new Prng(seed, 29);
      const pick = (count: number): number => random.uint32() % count;
      const writer = cluster.client();
      /** By node: what its current process has not answered. */
      const open = cluster.nodes.map(() => new Set<object>());
      const faults: unknown[] = [];
      for (let step = 0; step < STEPS; step++) {
        const i = pick(3);
        const node = cluster.node(i);
        writer.send(['SET', `key${step}`, 'x'.repeat(500)], () => {});
        if (!node.machine.running && pick(3) === 0) node.restart();
        else if (node.machine.running && pick(15) === 0) {
          node.crash('kill');
          open[i]?.clear();
        }
        pass(cluster, 1 + pick(30));
        const action = [`/api/v1/${pick(4) === 0 ? 'transfer-leader' : 'snapshot'}`, POST] as const;
        for (const [target, more] of node.machine.running ? [...REQUESTS, action] : []) {
          const request = { target, step };
          open[i]?.add(request);
          new Web(cluster, node).begin(target, more, (response: HttpResponse) => {
            const isFirst = open[i]?.delete(request) === true;
            if (!isFirst || ![200, 409, 503].includes(response.status))
              faults.push(request, response);
          });
        }
        pass(cluster, pick(300));
      }
      pass(cluster, 11_000);
      t.same(faults, []);
      t.same(
        open.flatMap((requests) => [...requests]),
        [],
      );
    },
  );
}
