/** The previous release, which `make upgrade` builds. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, type RealNode } from '../../support/real-cluster.ts';

const PREVIOUS: string | undefined = process.env['BALSA_PREVIOUS'];
export const OLD: string = path.resolve(PREVIOUS ?? '', 'bin/balsa-server');
export const skip: string | false =
  PREVIOUS === undefined && 'needs a build of the previous release: make upgrade';

export const skipUnlessSharding: string | false =
  skip || (!existsSync(path.join(PREVIOUS ?? '', 'src/slots')) && 'that release has no sharding');

/** That release has commands across groups. */
export const crossesGroups: boolean = existsSync(path.join(PREVIOUS ?? '', 'src/slots/commit'));

export const skipUnlessStandbys: string | false =
  skip ||
  (!['server', 'features'].some((folder) =>
    existsSync(path.join(PREVIOUS ?? '', `src/${folder}/replication/cluster`)),
  ) &&
    'that release has no standbys of whole clusters');

/** Release 0.1 does not report its level. */
export async function levelOf(node: RealNode): Promise<number> {
  return Number((await node.info('raft'))['raft_feature_level'] ?? 1);
}

/** Stops a node, and returns when it serves again as `program`. `extra`: options for this start only. */
export async function restart(node: RealNode, program: string, extra: string[] = []) {
  const { words } = node;
  await node.stop();
  node.program = program;
  node.words = [...words, ...extra];
  await node.start();
  node.words = words;
  await eventually('it to serve', () => node.call('DBSIZE'));
  await sleep(700);
}
