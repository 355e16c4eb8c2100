/** Faults that the search has found and that involve balsa-admin, each as a fixed story. */
import t from 'tap';
import { admin } from './admin.ts';
import { Run } from './run.ts';
import { form } from './shapes.ts';

async function story(t, shape, tell) {
  const scenario = {
    seed: 1,
    shape,
    clocks: 'right',
    hasHome: false,
    settings: {},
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

t.test('import --abort reaches a group without slots', (t) =>
  story(t, { groups: [1, 1] }, async (run, [a, b]) => {
    t.equal((await run.ask(b, 'RAFT.SLOTS', 'MOVE', a.group.id, '8192-16383')).value, 'OK');
    await run.sleep(1000);
    t.equal((await run.ask(b, 'RAFT.LOAD', 'BEGIN', 'x', 'REPLACE')).error, '');
    t.has(await admin(run, ['cluster', 'status', a.at]), { status: 1 });
    t.match(await admin(run, ['import', '--to', a.at, '--abort']), { status: 0, text: /aborted/ });
    t.has(await admin(run, ['cluster', 'status', a.at]), { status: 0 });
  }),
);
