import { spawnSync } from 'node:child_process';

const TABLE = 'balsa_test';

function nft(script: string): string | null {
  const { status, stderr, error } = spawnSync('nft', ['-f', '-'], { input: script });
  if (error !== undefined) return error.message;
  return status === 0 ? null : (stderr.toString().trim().split('\n', 1)[0] ?? 'nft failed');
}

/** Why packets between nodes cannot be dropped here; false if they can. */
export function cannotDrop(): string | false {
  const why = nft(`add table inet ${TABLE}\ndelete table inet ${TABLE}\n`);
  return why === null ? false : `no firewall: ${why}`;
}

/** Drops packets on the loopback interface. One at a time per process. */
export class Firewall {
  /** Drops all packets from and to these ports. */
  cut(ports: readonly number[]): void {
    const list = ports.join(', ');
    this.#apply(`tcp dport { ${list} } drop\ntcp sport { ${list} } drop`);
  }

  /** Drops packets of the connections now open between these ports; new ones pass. */
  forget(ports: readonly number[]): void {
    const rules: string[] = [];
    for (const port of ports) {
      for (const other of flowsTo(port)) {
        rules.push(`tcp sport ${other} tcp dport ${port} drop`);
        rules.push(`tcp sport ${port} tcp dport ${other} drop`);
      }
    }
    this.#apply(rules.join('\n'));
  }

  open(): void {
    nft(`add table inet ${TABLE}\ndelete table inet ${TABLE}\n`);
  }

  #apply(rules: string): void {
    this.open();
    const chain = `chain input { type filter hook input priority 0; policy accept;\n${rules}\n}`;
    const why = nft(`table inet ${TABLE} {\n${chain}\n}\n`);
    if (why !== null) throw new Error(why);
  }
}

/** The remote ports of the connections to a port. */
function flowsTo(port: number): number[] {
  const { stdout } = spawnSync('ss', ['-Htn', 'state', 'established', `( dport = :${port} )`]);
  return stdout
    .toString()
    .split('\n')
    .map((line) => /:(\d+)\s+\S+:\d+\s*$/.exec(line)?.[1])
    .filter((found) => found !== undefined)
    .map(Number);
}
