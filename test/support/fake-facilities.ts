import type { LocalReplication } from '../../src/commands/load/local-replication.ts';
import type {
  LocalBackups,
  LocalSaving,
  LocalSession,
  MemoryFacts,
  SaveOutcome,
} from '../../src/commands/local.ts';
import type { Keyspace } from '../../src/keyspace/keyspace.ts';
import { OK, type Reply } from '../../src/resp/reply.ts';

/** Records requests in `calls`; everything succeeds at once. */
class FakeBackups implements LocalBackups {
  readonly calls: string[] = [];

  begin(session: LocalSession, done: (reply: Reply) => void): void {
    this.calls.push(`begin ${session.id}`);
    done(OK);
  }

  next(session: LocalSession, maxBytes: number, done: (reply: Reply) => void): void {
    this.calls.push(`next ${session.id} ${maxBytes}`);
    done(null);
  }

  end(session: LocalSession): Reply {
    this.calls.push(`end ${session.id}`);
    return OK;
  }
}

/** Records requests in `calls`; what has begun ends when `end` is called. */
class FakeSaving implements LocalSaving {
  readonly calls: string[] = [];
  readonly backups: FakeBackups = new FakeBackups();
  isRewriting = false;
  lastRewriteFailed = false;
  outcome: SaveOutcome = 'begun';
  isRunning = false;
  lastSave = 1_700_000_000;
  #done: ((failure: string | null) => void)[] = [];

  save(done: (failure: string | null) => void): SaveOutcome {
    return this.#begin('save', done);
  }

  compact(done: (failure: string | null) => void): SaveOutcome {
    return this.#begin('compact', done);
  }

  rewrite(): SaveOutcome {
    return this.#begin('rewrite', () => {});
  }

  compactLater(): SaveOutcome {
    return this.#begin('compact later', () => {});
  }

  #begin(call: string, done: (failure: string | null) => void): SaveOutcome {
    this.calls.push(call);
    if (this.outcome === 'begun' || this.outcome === 'later') {
      this.#done.push(done);
      this.isRunning = true;
    }
    return this.outcome;
  }

  end(failure: string | null): void {
    this.isRunning = false;
    for (const done of this.#done) done(failure);
    this.#done = [];
  }
}

/** What DEBUG, SAVE and MEMORY need from a node: answers with the values of its fields. */
export class FakeFacilities {
  readonly saving: FakeSaving = new FakeSaving();
  readonly replication: LocalReplication = {
    whyTooLarge: () => null,
    following: {
      linkState: 'connect',
      promote: (_isForced, done) => done(OK),
      takeOver: (_place, done) => done(OK),
    },
    replicas: { attach: () => null, list: () => [], offsetOf: (index) => index, members: () => [] },
    growthRefusal: null,
    beginExport: (_session, form) => this.saving.calls.push(`export ${form}`),
    nextOfExport: (_session, done) => done(0),
    keepExport: () => OK,
    sync: (_session, wishes) => this.saving.calls.push(`sync ${JSON.stringify(wishes)}`),
  };
  readonly replicas = this.replication.replicas;
  keyspace: Keyspace | null = null;
  debugAllowed = true;
  activeExpire = true;
  memoryFacts: MemoryFacts = {
    used: 0,
    peak: 0,
    resident: 0,
    clients: 0,
    clientBuffers: 0,
    databases: [],
  };
  /** Callbacks for later, with the milliseconds. */
  readonly later: [milliseconds: number, done: () => void][] = [];

  memory(): MemoryFacts {
    return this.memoryFacts;
  }

  setActiveExpire(on: boolean): null {
    this.activeExpire = on;
    return null;
  }

  allowsDebug(): boolean {
    return this.debugAllowed;
  }

  after(milliseconds: number, done: () => void): void {
    this.later.push([milliseconds, done]);
  }
}
