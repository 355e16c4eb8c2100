/** A repair, with a power failure at each of its disk operations. */
import t from 'tap';
import { BATCHES } from '../stored-snapshot.ts';
import { STRIDE } from '../stride.ts';
import { harmEntry } from './harm.ts';
import { item, Scene } from './scene.ts';

const HARMS = {
  'a cut log': (disk) => harmEntry(disk, item(8), 'cut'),
  'a damaged entry': (disk) => harmEntry(disk, item(8), 'flip'),
  'a damaged snapshot': (disk) => disk.damage(BATCHES, 5, 1),
};

/** Runs until the node has failed in its n-th disk operation, and starts it. False: it had fewer. */
function failsAt(scene: Scene, node, n: number, milliseconds: number): boolean {
  const { simulation } = scene;
  node.machine.disk.crashInOperation(n);
  simulation.run(() => !node.machine.running, { maxTime: simulation.now + milliseconds });
  node.machine.disk.clearFaults();
  if (node.machine.running) return false;
  node.crash('power');
  node.restart();
  return true;
}

for (const [title, harm] of Object.entries(HARMS)) {
  for (const when of ['alone', 'led', 'running']) {
    t.test(`${title}, ${when}`, async (t) => {
      let n = 1 + (when.length % STRIDE);
      for (; ; n += STRIDE) {
        const scene = new Scene(n, 3);
        const [a, b, c] = scene.nodes;
        scene.push(5);
        scene.compact();
        c.crash('kill');
        scene.push(5);
        scene.pass(when === 'running' ? 9000 : 1200);
        if (when === 'alone') a.crash('kill');
        if (when !== 'running') b.crash('kill');
        harm(b.machine.disk);
        if (when !== 'running') b.restart();
        if (!failsAt(scene, b, n, when === 'running' ? 2500 : 600)) break;
        // If it had forgotten its loss, it would now elect the node that lags.
        a.crash('kill');
        c.restart();
        scene.pass(3000);
        a.restart();
        t.same(scene.heal(), [], `operation ${n}`);
      }
      t.ok(n > 10, `${n} operations`);
    });
  }
}
