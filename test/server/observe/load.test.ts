import t from 'tap';
import { watchLoad } from '../../../src/server/observe/load.ts';

function watched() {
  const node = { now: 0, commands: 0, applied: 0, count: 0 };
  const changes = [];
  let tick = () => {};
  const add = (listener) => {
    tick = listener;
  };
  const member = Object.assign(node, { turns: node });
  watchLoad(
    { now: () => node.now, events: { tick: { add } }, statistics: node, node: { member } },
    (isBusy) => changes.push(isBusy),
  );
  return (counter, rate) => {
    for (let i = 0; i < 20; i++) {
      node.now += 100;
      node[counter] += rate / 10;
      tick();
    }
    return changes.splice(0);
  };
}

for (const counter of ['commands', 'applied', 'count']) {
  t.test(`each change of load is reported once: ${counter}`, async (t) => {
    const run = watched();
    t.same(run(counter, 200), []);
    t.same(run(counter, 5000), [true]);
    t.same(run(counter, 0), [false]);
    t.same(run(counter, 1000), [true]);
  });
}
