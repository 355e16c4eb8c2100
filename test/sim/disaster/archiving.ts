import { runAdmin } from '../../../src/admin/cli.ts';
import { SEED } from '../../support/seed.ts';
import { addressOf } from '../groups/sharded-cluster.ts';
import { toolsOn } from '../swarm/admin.ts';
import { SimArchive } from './sim-archive.ts';
import { Sites } from './sites.ts';

/** A source with three keys, an empty cluster to restore into, and a machine for balsa-admin. */
export function start(sizes, options = []) {
  const sites = new Sites(SEED, sizes, [1], options);
  const machine = sites.simulation.machine('tools');
  /** The tools' promises go on only between the steps of the simulation. */
  const pass = async (milliseconds, isDone = () => false) => {
    for (let time = 0; time < milliseconds && !isDone(); time += 20) {
      sites.source.pass(20);
      await new Promise(setImmediate);
    }
  };
  const archive = async (folder, node, options = {}) => {
    const tool = new SimArchive(machine, folder);
    tool.start(node.address, options);
    await pass(1500);
    return tool;
  };
  const admin = async (words, milliseconds = 10_000) => {
    const lines = [];
    let status = 'runs';
    runAdmin(words, toolsOn(machine, lines)).then((result) => {
      status = result;
    });
    await pass(milliseconds, () => status !== 'runs');
    return { status, lines };
  };
  const restore = async (...words) => {
    const { status, lines } = await admin([
      'import',
      '--to',
      addressOf(sites.standby.nodes[0]),
      '--replace',
      ...words,
    ]);
    return `${status} ${lines.join('\n')}`;
  };
  sites.write(['MSET', 'a', 1, 'b', 2, 'c', 3]);
  return { sites, source: sites.source, machine, pass, archive, admin, restore };
}
