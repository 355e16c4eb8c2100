import { spawnSync } from 'node:child_process';

/** The firewall is the machine's, and other tests run beside this one. */
const TABLE = `inet balsa_test_${process.pid}`;
const REMOVE = `add table ${TABLE}\ndelete table ${TABLE}\n`;

/** The two ports of a connection. */
interface Flow {
  readonly local: string;
  readonly remote: string;
  /** The line of `ss`. */
  readonly text: string;
}

function nft(script: string): string | null {
  const { status, stderr, error } = spawnSync('nft', ['-f', '-'], { input: script });
  if (error !== undefined) return error.message;
  return status === 0 ? null : (stderr.toString().trim().split('\n', 1)[0] ?? 'nft failed');
}

/** Why packets between nodes cannot be dropped here; false if they can. */
export function cannotDrop(): string | false {
  const why = nft(REMOVE);
  return why === null ? false : `no firewall: ${why}`;
}

/** Drops packets on the loopback interface, until {@link open}. One at a time per process. */
export class Firewall {
  constructor() {
    process.once('exit', () => this.open());
  }

  /** Drops all packets from and to these listening ports. */
  cut(ports: readonly number[]): void {
    const list = ports.join(', ');
    this.#add([`tcp dport { ${list} } drop`, `tcp sport { ${list} } drop`]);
  }

  /** Drops packets of the connections now open to these ports, or of one process's; new ones pass. */
  forget(ports: readonly number[], pid?: number): void {
    const flows = flowsTo(ports).filter(
      ({ text }) => pid === undefined || text.includes(`pid=${pid},`),
    );
    // A rule names both ports: the system gives the same local port to connections to other servers.
    this.#add(
      flows.flatMap(({ local, remote }) => [
        `tcp sport ${local} tcp dport ${remote} drop`,
        `tcp sport ${remote} tcp dport ${local} drop`,
      ]),
    );
  }

  open(): void {
    nft(REMOVE);
  }

  #add(rules: readonly string[]): void {
    const lines = rules.map((rule) => `iif lo ${rule}\n`).join('');
    const chain = `chain input { type filter hook input priority 0; policy accept;\n${lines}}`;
    const why = nft(`table ${TABLE} {\n${chain}\n}\n`);
    if (why !== null) throw new Error(why);
  }
}

function flowsTo(ports: readonly number[]): Flow[] {
  const filter = `( ${ports.map((port) => `dport = :${port}`).join(' or ')} )`;
  const { stdout } = spawnSync('ss', ['-Htnp', 'state', 'established', filter]);
  return [...stdout.toString().matchAll(/:(\d+) +\S+:(\d+)\b.*/g)].map(
    ([text, local = '', remote = '']) => ({ local, remote, text }),
  );
}
