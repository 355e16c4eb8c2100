import { execFileSync } from 'node:child_process';
import path from 'node:path';
import type { Report } from '../../../src/admin/report.ts';
import { eventually, freePort, RealNode, ROOT } from '../../support/real-cluster.ts';

/** Holds one archive for each release. */
export const ARCHIVES: string = path.join(ROOT, 'test/system/releases/data');

/** The programs of a checkout that has been built. */
export class Release {
  readonly #checkout: string;

  constructor(checkout: string) {
    this.#checkout = path.resolve(checkout);
  }

  /** A node that is not started yet. */
  async node(dir: string): Promise<RealNode> {
    const node = new RealNode(await freePort(), dir, ['--bind', '127.0.0.1']);
    node.program = path.join(this.#checkout, 'bin/balsa-server');
    return node;
  }

  /** The output of balsa-admin; throws if it fails. */
  admin(...words: readonly string[]): string {
    const program = path.join(this.#checkout, 'bin/balsa-admin');
    return execFileSync(program, words, { encoding: 'utf8', stdio: 'pipe' });
  }

  verify(...words: readonly string[]): Report {
    const report = JSON.parse(this.admin('verify', '--json', ...words));
    // The oldest release calls its snapshot an image.
    return { snapshot: report.image, ...report };
  }
}

/** Starts the only node of a cluster, and waits until it has replayed its log. */
export async function open(node: RealNode): Promise<void> {
  await node.start();
  await eventually('the node to serve reads', () => node.call('EXISTS', 'any'), 60_000);
}
