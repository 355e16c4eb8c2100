import type { ChildProcess } from 'node:child_process';
import { isError, type Reply } from '../../../src/resp/reply.ts';
import { eventually, type RealNode } from '../../support/real-cluster.ts';
import { RespClient } from '../../support/resp-client.ts';
import { PATIENCE } from './faults.ts';

/** What a workload needs of a client. */
export interface Connection {
  readonly closed: boolean;
  /** Sends a pipeline. Null means that its outcome is unknown. */
  send(...commands: string[][]): Promise<Reply[] | null>;
  complain(text: string): void;
}

/** Hands out connections to some nodes in turn, and collects what goes wrong on them. */
export class Connections {
  readonly problems: string[] = [];
  readonly all: PlainConnection[] = [];
  readonly #nodes: readonly RealNode[];

  constructor(nodes: readonly RealNode[]) {
    this.#nodes = nodes;
  }

  open(): PlainConnection {
    const node = this.#nodes[this.all.length % this.#nodes.length];
    if (node === undefined) throw new Error('there is no node to connect to');
    const connection = new PlainConnection(node, this.problems);
    this.all.push(connection);
    return connection;
  }

  close(): void {
    for (const connection of this.all) connection.close();
  }
}

/** A client of one node that repeats no command. If the node is killed, it waits for its return. */
class PlainConnection implements Connection {
  closed = false;
  readonly #node: RealNode;
  readonly #problems: string[];
  #link: { readonly client: RespClient; readonly process: ChildProcess } | undefined;

  constructor(node: RealNode, problems: string[]) {
    this.#node = node;
    this.#problems = problems;
  }

  /**
   * Sends a pipeline. Null means that its outcome is unknown, which is a problem unless the node was
   * killed. An error reply is always a problem.
   */
  async send(...commands: string[][]): Promise<Reply[] | null> {
    if (this.#link?.process.killed) this.#disconnect();
    this.#link ??= await eventually('a node to return', () => this.#connect(), PATIENCE);
    const { client, process } = this.#link;
    if (this.closed) client.close();
    try {
      const replies = await client.pipeline(commands);
      const error = replies.flat().find(isError);
      if (error === undefined) return replies;
      this.complain(`${commands[0]?.[0]}: ${error.text}`);
    } catch (error) {
      if (!process.killed && !this.closed) this.complain(`${commands[0]?.[0]}: ${error}`);
      this.#disconnect();
    }
    return null;
  }

  async #connect(): Promise<{ client: RespClient; process: ChildProcess } | undefined> {
    const { process, port } = this.#node;
    if (process === null || process.killed) return undefined;
    return { client: await RespClient.connect(port), process };
  }

  #disconnect(): void {
    this.#link?.client.close();
    this.#link = undefined;
  }

  complain(text: string): void {
    this.#problems.push(`port ${this.#node.port}: ${text}`);
  }

  close(): void {
    this.closed = true;
    this.#disconnect();
  }
}
