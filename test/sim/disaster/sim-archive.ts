import { Archive } from '../../../src/admin/migrate/archive/archive.ts';
import { baseFor, listBases, makeArchiveFolder } from '../../../src/admin/migrate/archive/bases.ts';
import { checkSpan } from '../../../src/admin/migrate/archive/point-in-time.ts';
import { Sources } from '../../../src/admin/migrate/feed/sources.ts';
import { follow } from '../../../src/admin/migrate/follow.ts';
import { AdminError } from '../../../src/admin/tools.ts';
import { NEWEST_LEVEL } from '../../../src/base/feature-level.ts';
import { PieceLoader } from '../../../src/commands/load/piece.ts';
import { Renames } from '../../../src/commands/policy/renames.ts';
import { installStagedIndexes } from '../../../src/commands/search/replication/from-source.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { checkBase, finished } from '../../../src/redis-files/archive-check.ts';
import { Import } from '../../../src/redis-files/import.ts';
import { openInput } from '../../../src/redis-files/input.ts';
import { ONE_GROUP } from '../../../src/redis-files/pieces.ts';
import { NO_TIME, Scratch } from '../../../src/redis-files/scratch.ts';
import type { SimMachine } from '../machine/sim-machine.ts';
import { toolsOn } from '../swarm/admin.ts';

/** `balsa-admin follow --archive` on a simulated machine, without the lock on its folder. */
export class SimArchive {
  readonly machine: SimMachine;
  readonly folder: string;
  readonly lines: string[] = [];
  /** What has ended the tool; null: it runs. */
  failure: Error | null = null;

  constructor(machine: SimMachine, folder = 'archive') {
    this.machine = machine;
    this.folder = folder;
    makeArchiveFolder(machine.world.files, folder);
  }

  get bases() {
    return listBases(this.machine.world.files, this.folder);
  }

  start(address, { password = '', scope = 'cluster', isNewBase = false } = {}): void {
    const tools = toolsOn(this.machine, this.lines);
    const { world } = tools;
    const archive = new Archive(world, this.folder, tools.error, scope);
    if (!isNewBase) archive.resume();
    const login = { world, tls: false, user: '', password, hint: '' };
    this.failure = null;
    follow(tools, login, new Sources([address], archive.origin), archive).catch((error) => {
      this.failure = error;
    });
  }

  kill(): void {
    this.machine.crash({ kind: 'kill' });
    this.machine.restart();
  }

  /** What `import --until` would load, with the keys that have expired since. */
  restored(until?: number): Keyspace {
    return this.restore(until).keyspace;
  }

  /** The same, with the warning or the refusal that `import` has for that time. */
  restore(until?: number): { keyspace: Keyspace; caveat: string | null } {
    const { files, scripts } = this.machine.world;
    const { path, next } = baseFor(files, this.folder, until);
    const integrity = finished(checkBase(files, path));
    if (integrity?.problem) throw new Error(integrity.problem);
    const inputs = openInput(files, path, integrity?.size);
    const strict = { skipsUnsupported: false, dropsTornTail: true, warn: () => {} };
    const target = { routing: ONE_GROUP, databases: 16, level: NEWEST_LEVEL, now: 0 };
    const data = new Import(inputs, {
      ...strict,
      ...target,
      scripts,
      until,
      renames: new Renames(),
    });
    Array.from(data.check());
    const scratch = new Scratch(target.databases, scripts);
    for (const piece of data.pieces()) {
      scratch.begin(0, NO_TIME);
      const problem = new PieceLoader(scratch, scratch.table, piece).load();
      if (problem !== null) throw new Error(problem);
    }
    installStagedIndexes(scratch.keyspace, true);
    for (const input of inputs) input.close();
    const { keyspace } = scratch;
    try {
      const span = { ...data.span, nextBase: next };
      return { keyspace, caveat: until === undefined ? null : checkSpan(path, span, until) };
    } catch (error) {
      if (!(error instanceof AdminError)) throw error;
      return { keyspace, caveat: error.message };
    }
  }
}
