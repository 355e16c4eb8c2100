import type { Reply } from '../../../src/resp/reply.ts';
import { pass, plain } from '../scene.ts';
import type { SimClient } from '../sim-client.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';

/** A command: its arguments, or one string with spaces between them. */
export type Line = string | readonly string[];

export function split(line: Line): readonly string[] {
  return typeof line === 'string' ? line.split(' ') : line;
}

/** A client that records replies and push messages in the order of their arrival. */
export class Listener {
  readonly #cluster: SimCluster;
  readonly #client: SimClient;
  readonly #heard: Reply[] = [];

  constructor(cluster: SimCluster, node: SimNode | undefined) {
    if (node === undefined) throw new Error('the node exists');
    this.#cluster = cluster;
    this.#client = cluster.client([node.address], 0, false, [], ({ items }) => {
      this.#heard.push(items);
    });
  }

  /** Sends a pipeline, lets the cluster settle, and returns what has arrived since the last call. */
  sendRaw(...lines: Line[]): Reply[] {
    for (const line of lines) {
      this.#client.send(split(line), (outcome) => {
        this.#heard.push(outcome.kind === 'reply' ? outcome.reply : outcome.kind);
      });
    }
    pass(this.#cluster, 200);
    return this.#heard.splice(0);
  }

  send(...lines: Line[]): unknown[] {
    return this.sendRaw(...lines).map(plain);
  }

  /** The values of these INFO fields. */
  info(...names: string[]): (string | undefined)[] {
    const lines = String(this.send('INFO all').at(-1)).split('\r\n');
    return names.map((name) =>
      lines.find((line) => line.startsWith(`${name}:`))?.slice(name.length + 1),
    );
  }

  close(): void {
    this.#client.close();
  }
}
