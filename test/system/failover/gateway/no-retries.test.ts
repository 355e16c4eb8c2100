/** Clients of gateways notice nothing but a delay when nodes die, freeze or restart. */
import t from 'tap';
import { startGateway } from '../../../support/real-gateway.ts';
import { FAILOVERS, report } from '../faults.ts';
import { LOGIN } from './clients.ts';
import { RandomFaults } from './random-faults.ts';
import { SHAPES, startGroups } from './shapes.ts';
import { Workload } from './workload.ts';

const FAULTS = Math.max(3, FAILOVERS);
const timeout = 180_000 + FAULTS * 60_000;

t.setTimeout(2 * timeout);

for (const [shape, count] of Object.entries(SHAPES)) {
  t.test(`${shape}: clients of gateways need no retries`, { timeout }, async (t) => {
    const groups = await startGroups(t, count);
    const rules = ['on', `>${LOGIN.password}`, '~*', '&*', '+@all'];
    await (await groups[0].leader()).call('ACL', 'SETUSER', LOGIN.username, ...rules);
    // Each gateway knows one node at first, and with several groups they have different homes.
    const seeds = [groups[0].ports[0], groups.at(-1).ports[1]];
    const gateways = await Promise.all(seeds.map((port) => startGateway(t, [port])));
    const workload = new Workload(gateways.map(({ port }) => port));
    t.teardown(() => workload.stop());
    const faults = new RandomFaults(groups, () => workload.progress());
    const scenario = async (): Promise<string[]> => {
      await workload.start();
      await workload.progress();
      while (faults.count < FAULTS) {
        await faults.round(FAULTS - faults.count);
        await workload.betweenFaults();
      }
      return workload.finish();
    };
    const wrong = await scenario().catch((error: Error) => [error.message]);
    report(t, faults, workload.figures());
    t.same(workload.problems, [], 'no error, no broken connection and no wrong reply');
    t.same(wrong, [], 'no write, element or message is lost or doubled');
    for (const group of groups) await t.resolves(group.digest(), 'all nodes hold the same');
  });
}
