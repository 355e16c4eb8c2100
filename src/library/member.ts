import type { Exit, ServerNode } from './api.ts';
import type { NodeProcess } from './node-process.ts';
import type { Ports } from './options.ts';

/** Where clients connect. */
export interface Endpoint {
  readonly url: string;
  readonly host: string;
  readonly port: number;
}

interface MemberSetup {
  readonly args: readonly string[];
  readonly group: number;
  readonly dir: string;
  readonly ports: Ports;
  /** The host and the password are known only once a node has read its configuration. */
  readonly endpoint: () => Endpoint;
  readonly restart: (member: Member) => Promise<void>;
}

/** A node across its restarts. */
export class Member {
  readonly handle: ServerNode;
  readonly args: readonly string[];
  process: NodeProcess | null = null;

  constructor({ args, group, dir, ports, endpoint, restart }: MemberSetup) {
    const pid = (): number | undefined => this.process?.pid;
    this.args = args;
    this.handle = {
      get url(): string {
        return endpoint().url;
      },
      get host(): string {
        return endpoint().host;
      },
      get pid(): number | undefined {
        return pid();
      },
      port: endpoint().port,
      ports,
      group,
      dir,
      kill: async () => this.process?.kill(),
      restart: () => restart(this),
      exited: async (): Promise<Exit> => this.process?.exited() ?? { code: null, signal: null },
    };
  }
}
