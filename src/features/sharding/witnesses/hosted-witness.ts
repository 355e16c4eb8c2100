import { FIRST_LEVEL, requireSupported } from '../../../base/feature-level.ts';
import { NO_NODE } from '../../../base/ids.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { HostPort } from '../../../commands/local.ts';
import type { Settings } from '../../../config/settings.ts';
import type { Core } from '../../../server/feature.ts';
import type { CopyGuard } from '../../../server/node/copies/copy-guard.ts';
import { Join } from '../../../server/node/join.ts';
import type { Identity } from '../../../server/node/member-files.ts';
import { Node, type StoredMember } from '../../../server/node/node.ts';
import { peerSetup } from '../../../server/node/peer-setup.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { type CopyCheck, copyCheckOf } from './copy-check.ts';

export type WitnessHost = Shared & Pick<Core, 'peerDoor'>;

interface HostedSetup {
  readonly server: WitnessHost;
  readonly clusterId: string;
  /** Of its log, like `raft.log-filename`. */
  readonly filename: string;
  /** It has no files any more. */
  readonly gone: () => void;
}

const REMOVED = 'it was removed from its cluster';

/** Gets null, or why it failed. */
type Done = (failure: string | null) => void;

/**
 * A witness of another cluster inside this server: a node with files of its own, behind the server's
 * port. Whatever happens to it, the server goes on.
 */
export class HostedWitness {
  readonly #setup: HostedSetup;
  #node: Node;
  #copyCheck: CopyCheck;
  /** `failed`: its files cannot be used. They stay until the cluster has replaced this witness. */
  #state: 'empty' | 'busy' | 'up' | 'failed' | 'closed' = 'empty';
  #isJoining = false;
  #hasJoined = false;
  /** Its files are open, but it does not run, because they are or may be a copy. */
  #isHeldBack = false;

  constructor(setup: HostedSetup) {
    this.#setup = setup;
    [this.#node, this.#copyCheck] = this.#newNode();
  }

  get clusterId(): string {
    return this.#setup.clusterId;
  }

  /** Undefined unless it runs. */
  get node(): Node | undefined {
    return this.#state === 'up' ? this.#node : undefined;
  }

  get copies(): CopyGuard {
    return this.#copyCheck.guard;
  }

  /** As INFO shows it. */
  get status(): 'up' | 'failed' | 'starting' {
    return this.#state === 'up' || this.#state === 'failed' ? this.#state : 'starting';
  }

  /** It is opening or closing its files, or joining. */
  get isBusy(): boolean {
    return this.#isJoining || this.#state === 'busy' || this.#state === 'closed';
  }

  /** An earlier process has joined for it, and no leader has ever sent it an entry: it has no vote. */
  get isUnused(): boolean {
    return !this.#hasJoined && this.node?.member?.isUnheard === true;
  }

  /** Returns its line of INFO. */
  describe(): string {
    const { clusterId, status, node } = this;
    const head = `dbid=${clusterId},state=${status}`;
    const member = node?.member ?? null;
    if (member === null) return head;
    const { raft, store, snapshots, self } = member;
    const snapshot = snapshots.disk.stored === null ? 0 : (snapshots.disk.store?.size() ?? 0);
    return (
      `${head},id=${self},voting=${member.member(self)?.voting === true ? 'yes' : 'no'},` +
      `leader_id=${raft.leader === NO_NODE ? -1 : raft.leader},current_index=${raft.last},` +
      `file_size=${store.log.bytes},snapshot_size=${snapshot}`
    );
  }

  #newNode(): [Node, CopyCheck] {
    const { server, filename } = this.#setup;
    const own = {
      raftWitness: true,
      raftReader: false,
      raftLogFilename: filename,
      raftId: 0,
      raftClusterSecret: '',
    };
    // All other settings stay the server's, also when they change.
    const settings: Settings = Object.assign(Object.create(server.settings), own);
    const { world, table, logger, address } = server;
    const hosted = {
      removed: () =>
        this.#node.member?.rollback.alarm ? this.archive(REMOVED) : this.discard(REMOVED),
      unfit: (why: string) => this.#fail(why),
      reopen: (why: string) => this.#reopen(why),
      warning: (text: string) => server.node.events.warning(this.#named(text)),
      notice: (text: string) => server.node.events.notice(this.#named(text)),
      verbose: (text: string) => server.node.events.verbose(this.#named(text)),
    };
    const started = (): void => {};
    const node = new Node({
      world,
      settings,
      table,
      logger,
      address,
      events: server.node.events,
      hosted,
      started,
    });
    return [node, copyCheckOf(server, node, hosted)];
  }

  #named(text: string): string {
    return `Witness of cluster ${this.clusterId}: ${text}`;
  }

  /** Takes over the files of an earlier process. */
  open(): void {
    this.#state = 'busy';
    const opened = (error: Error | null): void => {
      if (this.#state === 'closed') {
        this.#node.stop(() => {});
        return;
      }
      this.#state = this.#node.member === null ? 'empty' : 'up';
      if (error !== null) this.#fail(error.message);
      else if (this.#state === 'empty') this.discard('its log is gone');
    };
    this.#node.open(opened, (stored, start) => this.#admit(stored, start));
  }

  /** A server that is a member has made sure that its files are no copy. For any other, the witness must. */
  #admit(stored: StoredMember, start: () => void): void {
    const isChecked = this.#setup.server.node.member !== null && !this.#node.markers.has('copied');
    if (isChecked || this.#state === 'closed') {
      start();
      return;
    }
    this.#isHeldBack = true;
    this.copies.check(stored, (mayStart) => {
      this.#isHeldBack = !mayStart;
      if (mayStart) start();
      else this.#refused();
    });
  }

  #refused(): void {
    this.#state = 'failed';
    const remedy = `Delete them with RAFT.NODE UNHOST ${this.clusterId}`;
    this.#setup.server.node.events.warning(
      this.#named(`not started: its files are a copy. ${remedy}`),
    );
  }

  #reopen(why: string): void {
    this.#setup.server.node.events.warning(this.#named(why));
    this.#halt(() => {
      [this.#node, this.#copyCheck] = this.#newNode();
      this.open();
    });
  }

  #fail(why: string): void {
    this.#setup.server.node.events.warning(this.#named(`stopped until it joins again: ${why}`));
    this.#halt(() => {
      this.#state = 'failed';
    });
  }

  /** Stops the node, if it runs. Does not call back once the server stops. */
  #halt(done: () => void): void {
    const isOpen = this.#release();
    this.#state = 'busy';
    const halted = (): void => {
      if (this.#state !== 'closed') done();
    };
    if (isOpen) this.#node.stop(halted);
    this.#setup.server.peerDoor.closeLinksTo(this.#node);
    if (!isOpen) halted();
  }

  /** Ends the search for an original. Returns whether the node has open files, and so must be stopped. */
  #release(): boolean {
    const isOpen = this.#state === 'up' || this.#isHeldBack;
    this.#isHeldBack = false;
    this.#copyCheck.end();
    return isOpen;
  }

  /** Stops it, and deletes its files: they are as large as a dataset, and nobody needs them. */
  discard(why: string, done: Done = () => {}): void {
    const { server, gone } = this.#setup;
    server.node.events.notice(this.#named(`deleting its files: ${why}`));
    this.#erase((failure) => {
      if (failure === null) gone();
      done(failure);
    });
  }

  /** Stops it, and moves its files aside: they may be the last copy of its cluster's data. */
  archive(why: string): void {
    const { server, gone } = this.#setup;
    server.node.events.notice(this.#named(`stopping: ${why}`));
    this.#halt(() => {
      try {
        this.#node.archive();
        this.#state = 'empty';
        gone();
      } catch (error) {
        this.#state = 'failed';
        server.node.events.warning(this.#named(`cannot archive its files: ${messageOf(error)}`));
      }
    });
  }

  #erase(done: Done): void {
    this.#halt(() =>
      this.#node.destroy((error) => {
        if (this.#state === 'closed') return;
        this.#state = error === null ? 'empty' : 'failed';
        if (error === null) [this.#node, this.#copyCheck] = this.#newNode();
        else
          this.#setup.server.node.events.warning(
            this.#named(`cannot delete its files: ${error.message}`),
          );
        done(error?.message ?? null);
      }),
    );
  }

  /** Asks the cluster to take it in. One that runs is replaced if it is no longer a member. */
  join(addresses: readonly HostPort[], done: Done): void {
    this.#ask(addresses, done, () =>
      this.#erase((failure) => (failure === null ? this.join(addresses, done) : done(failure))),
    );
  }

  /** One that was removed before it knew any other member hears of that only by asking. */
  checkMembership(addresses: readonly HostPort[]): void {
    const removed = (): void => this.discard(REMOVED);
    this.#ask(addresses, () => {}, removed);
  }

  /** Calls `removed` instead of `done` if it runs under an id that the cluster has removed. */
  #ask(addresses: readonly HostPort[], done: Done, removed: () => void): void {
    const { server, gone } = this.#setup;
    const { settings } = server;
    const known = this.node?.member?.self;
    const finish: Done = (failure) => {
      this.#isJoining = false;
      if (this.#state === 'empty') gone();
      done(failure);
    };
    this.#isJoining = true;
    new Join({
      connection: peerSetup(server, settings.raftConnectionTimeout),
      addresses,
      clusterId: this.clusterId,
      id: known ?? this.#node.newNodeId(new Set(), 0),
      self: server.address(),
      witness: 'hosted',
      replaces: 0,
      patienceMs: settings.raftElectionTimeout,
      initTimeoutMs: 0,
      log: () => {},
      joined: ({ identity }, leave) => {
        this.#hasJoined = true;
        if (identity.clusterId !== this.clusterId) {
          leave();
          finish(`these nodes belong to cluster ${identity.clusterId}`);
        } else if (known !== undefined || this.#state === 'closed') finish(null);
        else this.#erase((failure) => finish(failure ?? this.#create(identity, leave)));
      },
      failed: (isUsedUp, why) => {
        this.#isJoining = false;
        if (isUsedUp && this.#state === 'up') removed();
        else finish(why);
      },
    });
  }

  #create(identity: Identity, leave: () => void): string | null {
    try {
      requireSupported('the cluster', identity.contentVersion ?? FIRST_LEVEL);
      this.#node.create(identity, 'join');
    } catch (error) {
      leave();
      return messageOf(error);
    }
    this.#state = 'up';
    this.#setup.server.node.events.notice(this.#named(`joined as node ${identity.nodeId}`));
    return null;
  }

  /** The server stops. */
  close(done: () => void): void {
    const isOpen = this.#release();
    this.#state = 'closed';
    if (isOpen) this.#node.stop(done);
    else done();
  }
}
