import { rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '../support/real-cluster.ts';
import { Release, say } from './release.ts';
import { SCENARIOS } from './scenarios.ts';

const USAGE = `Usage: make test-engines CONTEXT=NAME IMAGE=NAME:TAG OLD_IMAGE=NAME:TAG [ONLY=a,b] [KEEP=yes]

  CONTEXT    the kubectl context of a cluster that you can throw away. There is no default
  IMAGE      this checkout's image, which the cluster has or can pull
  OLD_IMAGE  the image of the commit FROM; only for the scenario "upgrade"
  ONLY       some of: ${Object.keys(SCENARIOS).join(', ')}
  KEEP       keep the namespace of a scenario that fails

Each scenario creates and deletes a namespace. The default StorageClass needs allowVolumeExpansion.`;

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  options: { context: text, image: text, 'old-image': text, from: text, only: text, keep: text },
});
const { context, image, from, only, 'old-image': oldImage } = values;
const names = only ? only.split(',') : Object.keys(SCENARIOS);
const canRun = (name: string): boolean => name in SCENARIOS && (name !== 'upgrade' || !!oldImage);
if (!context || !image || !names.every(canRun)) {
  say(USAGE);
  process.exit(2);
}

let failed = 0;
for (const name of names) {
  const release = new Release(context, image);
  const folder = temporaryFolder('balsa-engines-');
  say(`${name}, in namespace ${release.namespace} of ${context}`);
  let keeps = false;
  try {
    await release.open();
    await SCENARIOS[name](release, { folder, from, oldImage });
  } catch (error) {
    failed++;
    keeps = values.keep === 'yes';
    say(`FAILED ${name}: ${error.stack}\n${error.stdout ?? ''}\n${await release.describe()}`);
  } finally {
    rmSync(folder, { recursive: true });
    await release.close(keeps);
  }
}
say(`${names.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
