import { Run } from './run.ts';
import { form } from './shapes.ts';

/** Runs fixed steps on a cluster of the swarm, under its checks. */
export async function story(t, shape, tell, settings = {}) {
  const scenario = {
    seed: 1,
    shape,
    clocks: 'right',
    hasHome: false,
    settings,
    clients: [],
    steps: [],
  };
  const run = new Run(scenario, {});
  let isOver = false;
  run.tasks.spawn(async () => {
    await form(run);
    await tell(run, run.fleet.nodes);
    isOver = true;
  });
  await run.tasks.drive(() => isOver || run.problem !== null);
  t.equal(run.problem, null);
}
