import type { Log, Salvage } from '../../../raftlog/index.ts';
import { assert } from '../../base/assert.ts';
import type { LogIndex } from '../../base/ids.ts';
import { messageOf } from '../../base/message-of.ts';
import { UNKNOWN_INDEX } from '../../raft/floor.ts';
import type { Position } from '../../raft/setup.ts';
import type { World } from '../../world/world.ts';
import type { Roster } from '../roster.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import { salvagedMembers } from './assessment.ts';
import type { DamagedFiles } from './damaged-files.ts';
import { type Mark, markPath } from './mark.ts';
import { MarkFile } from './mark-file.ts';
import { Refill, type RefillSetup } from './refill.ts';
import { Scrubber, type ScrubSettings } from './scrubber.ts';

/** Milliseconds without a leader and without new entries, after which a repair counts as stalled. */
const STALL_TIMEOUT = 5000;
/** Milliseconds between two attempts to get rid of damaged files. */
const PURGE_INTERVAL = 250;
const DISCARDED_FOR_SPACE = "its files have made room for the leader's snapshot";

/** What a start has found beside log and snapshot. */
export interface Findings {
  readonly damaged: DamagedFiles;
  readonly mark: Mark | null;
  readonly floor: Position | null;
  readonly salvage: Salvage | null;
  /** A description of the damage that was found, or null. */
  readonly damage: string | null;
}

export interface RepairEvents {
  warning(text: string): void;
  /** This node must stop at once, and not restart before an operator has looked at it. */
  unfit(why: string): void;
  /** This node must close its files and open them again, which repairs them. */
  reopen(why: string): void;
}

interface StorageRepairSetup extends RefillSetup {
  readonly world: World;
  readonly snapshots: Snapshots;
  readonly roster: Roster;
  readonly space: { readonly isFull: boolean };
  readonly settings: ScrubSettings & { readonly raftLogFsync: boolean };
  readonly events: RepairEvents;
  readonly isWitness: boolean;
  /** This is null if nothing is kept on disk. */
  readonly findings: Findings | null;
  readonly applied: () => LogIndex;
}

/**
 * Repairs what readers and the scrubber find damaged. What the dataset in memory covers is written again
 * from there. For anything else the node reopens its files, and fetches what it lacks. See FORMAT.md.
 */
export class StorageRepair {
  readonly #setup: StorageRepairSetup;
  readonly refill: Refill;
  readonly scrubber: Scrubber;
  /** A description of what is being repaired, or null. */
  problem: string | null = null;
  /** No node with the missing entries can be reached. */
  isStalled = false;
  /** How often damage was found, and how often it was repaired, since the process started. */
  damages = 0;
  repairs = 0;
  last: { readonly what: string; readonly at: number } | null = null;
  /** The index at which the log had regained all its lost entries. It is infinite until then. */
  restoredIndex: number;
  #progress = { last: -1, at: 0 };
  /** The damaged log, and the entry up to which it must be compacted. */
  #purge: { readonly log: Log; readonly through: number; at: number } | null = null;
  #isRemoving = false;
  #removeAt = 0;
  #discardsSnapshot = false;
  /** The floor to restart with while log and snapshot are being given up, or else null. */
  #giveUpAt: Position | null = null;
  /** The log that is given up has entries which must not come back. */
  #isForked = false;
  #isEnding = false;

  constructor(setup: StorageRepairSetup) {
    const { findings, store, world, settings, roster, events, touch } = setup;
    const { disk } = setup.snapshots;
    this.#setup = setup;
    this.refill = new Refill(setup, findings?.salvage ?? null);
    this.scrubber = new Scrubber({ store, disk, settings, passBegins: () => this.#scrubMark() });
    this.restoredIndex = findings?.floor ? Number.POSITIVE_INFINITY : 0;
    if (findings === null) return;
    store.mark = new MarkFile({
      files: world.files,
      log: store.log,
      found: findings.mark,
      bootId: world.process.bootId,
      settings,
      hasPeers: () => this.#hasPeers,
      floor: () => setup.raft.floor,
      warn: (text) => events.warning(text),
    });
    store.onDamage = disk.onDamage = (what) => {
      this.#reportDamage(what);
      touch();
    };
    disk.moveDamaged = () => findings.damaged.moveSnapshot(disk.path);
    if (findings.damaged.isForSpace) this.problem = DISCARDED_FOR_SPACE;
    else if (findings.damage !== null) this.#reportDamage(findings.damage);
    if (findings.salvage !== null) roster.suggest(salvagedMembers(findings.salvage) ?? []);
  }

  get state(): 'ok' | 'repairing' | 'stalled' {
    if (this.problem === null) return 'ok';
    return this.isStalled ? 'stalled' : 'repairing';
  }

  /** Whether this node's memory is the only intact copy of the data, so that it should not stop yet. */
  get isOnlyCopy(): boolean {
    return this.problem !== null && !this.#hasPeers && this.#setup.raft.floor === null;
  }

  get #hasPeers(): boolean {
    const { raft, findings } = this.#setup;
    const { members } = raft.configuration;
    if (members.length > 1 || members[0]?.id !== raft.self)
      return members.length > 0 || raft.floor !== null;
    // A shortened log may end before the others joined.
    return raft.floor !== null && findings?.mark?.hasPeers !== false;
  }

  /** Continues a repair, or else scrubs the files. This may stop the node. */
  turn(now: number): void {
    const { findings, store, snapshots } = this.#setup;
    if (this.#isEnding) return;
    this.refill.turn(now);
    if (findings === null) return;
    store.mark?.turn(now, store.log);
    if (snapshots.mustMakeWay) this.#discardForSpace(findings.damaged);
    else if (this.problem !== null) this.#repair(now, findings.damaged);
    else if (!snapshots.isLoading && !snapshots.isInstalling) this.scrubber.turn(now);
  }

  /** Whether log and snapshot are being given up, so that it does not matter how they close. */
  get isMakingWay(): boolean {
    return this.#giveUpAt !== null;
  }

  /** Discards what was given up, and closes the mark. Log and snapshot must be closed first. */
  close(done: () => void): void {
    const { snapshots, store, findings } = this.#setup;
    if (this.#discardsSnapshot) snapshots.disk.moveDamaged();
    const closeMark = (): void => (store.mark === null ? done() : store.mark.close(done));
    const floor = this.#giveUpAt;
    if (floor === null) {
      closeMark();
      return;
    }
    assert(
      this.#isEnding && !this.#discardsSnapshot,
      'files are given up once, by a node that stops',
    );
    // The snapshot goes first, since that frees space. Whatever is left after a failure is given up again.
    snapshots.disk.destroy((error) => {
      const isMoved = error === null && this.#attempt(() => findings?.damaged.moveLog(floor));
      if (isMoved && this.#isForked) {
        this.#attempt(() => findings?.damaged.removeLogs());
        store.mark?.forgetEntries();
      }
      closeMark();
    });
  }

  /** The log lacks an entry that this node has acknowledged to its leader (SPEC, D7). */
  rolledBack(acknowledged: Position): void {
    const { raft, store, touch } = this.#setup;
    const isKnown = raft.floor !== null;
    raft.raiseFloor(acknowledged);
    if (isKnown || raft.floor === null) return;
    this.restoredIndex = Number.POSITIVE_INFINITY;
    store.mark?.syncNow();
    this.#reportDamage(
      `the log lacks entry ${acknowledged.index}, which this node has acknowledged, so its files were put ` +
        'back to an older state',
    );
    touch();
  }

  /** Gives up log and snapshot, and starts again below this floor (SPEC, D9). */
  startOver(floor: Position): void {
    const { snapshots, events } = this.#setup;
    if (this.#isEnding || snapshots.isLoading) return;
    this.#isEnding = true;
    this.#isForked = true;
    this.#giveUpAt = floor;
    events.reopen(
      'Replacing log and snapshot: they were put back to a state from before the other nodes joined, and ' +
        'the leader has all their writes',
    );
  }

  stop(): void {
    this.#isEnding = true;
  }

  #reportDamage(what: string): void {
    const { events, world } = this.#setup;
    events.warning(`Storage damage found: ${what}. Check this node's disk`);
    if (this.problem === null) this.damages++;
    this.problem = what;
    this.last = { what, at: world.clock.wall() };
  }

  #scrubMark(): void {
    const { store } = this.#setup;
    if (store.mark?.scrub() === true)
      this.#reportDamage(`${markPath(store.log.path)} is damaged or missing`);
  }

  #repair(now: number, damaged: DamagedFiles): void {
    const { raft, store, snapshots, space, isWitness, applied } = this.#setup;
    const { disk, checkpoints, reserve } = snapshots;
    const lacksState = isWitness || snapshots.isLoading || snapshots.isInstalling;
    if (disk.damage !== null && lacksState) this.#giveUpSnapshot(disk.damage);
    else if (store.isDamaged && (isWitness || store.unreadable > applied())) this.#reopen();
    if (this.#isEnding) return;
    if (store.isDamaged) this.#purgeLog(now);
    this.#watchFloor(now, damaged);
    const isSound = raft.floor === null && !store.isDamaged && disk.damage === null && !disk.isLost;
    if (now < this.#removeAt) return;
    this.#removeAt = now + PURGE_INTERVAL;
    const isDone = isSound && !snapshots.isLoading && store.log.isInPlace;
    // The new files may need the space of the damaged ones, and a leader has all that those have.
    const lacksSpace = space.isFull || checkpoints.history.lacksSpace || reserve.hasRefusedOffer;
    const hasLeader = raft.trustsLeader && this.#hasPeers;
    if (isDone || (hasLeader && lacksSpace)) {
      this.refill.salvage = null;
      damaged.removeLogs();
    }
    if (isDone || hasLeader || lacksSpace) this.#removeSnapshots(damaged);
    if (isDone) this.#repaired(damaged);
  }

  #reopen(): void {
    this.#isEnding = true;
    this.#setup.events.reopen('Reopening log and snapshot to repair them');
  }

  /** Gives up log and snapshot and starts again, as a node that has lost them would (SPEC, D6). */
  #discardForSpace(damaged: DamagedFiles): void {
    const { raft, snapshots, events } = this.#setup;
    snapshots.mustMakeWay = false;
    const isBusy = snapshots.isLoading || snapshots.isInstalling;
    if (isBusy || snapshots.receiver.progress !== null) return;
    if (!this.#attempt(() => damaged.markAsForSpace())) return;
    this.#isEnding = true;
    this.#giveUpAt = { index: raft.last, term: raft.termAt(raft.last) ?? raft.term };
    events.reopen(
      "Replacing log and snapshot: the leader's snapshot fits only in their place, and a majority of " +
        'the nodes has all that they hold',
    );
  }

  #attempt(change: () => void): boolean {
    try {
      change();
      return true;
    } catch (error) {
      this.#setup.events.warning(
        `Cannot make room for the leader's snapshot: ${messageOf(error)}. Free some space`,
      );
      return false;
    }
  }

  #giveUpSnapshot(what: string): void {
    const { raft, events } = this.#setup;
    this.#isEnding = true;
    this.#discardsSnapshot = this.#hasPeers || raft.firstIndex === 1;
    if (this.#discardsSnapshot) this.#reopen();
    else events.unfit(`Cannot start: ${what}. No other node has a copy. Restore a backup`);
  }

  /** Takes snapshots and compacts the log, even if members lag, until no damaged entry is left. */
  #purgeLog(now: number): void {
    const { raft, store, snapshots, peers, applied } = this.#setup;
    const { checkpoints, disk } = snapshots;
    const { log } = store;
    if (this.#purge?.log !== log) this.#purge = { log, through: log.retire(), at: 0 };
    const purge = this.#purge;
    if (now < purge.at || checkpoints.isBlocked || checkpoints.isBusy) return;
    purge.at = now + PURGE_INTERVAL;
    const saved = disk.stored?.meta.index ?? 0;
    const through = Math.min(purge.through, raft.last);
    if (disk.isLost || !disk.isInPlace) return;
    if (saved < Math.min(through, applied())) checkpoints.ask('snapshot');
    // Entries may be committed only once a follower has this snapshot.
    else if (saved >= through || saved > log.base.index) {
      assert(saved <= raft.commit, 'only committed entries are purged');
      checkpoints.purge(saved, (failure) => {
        if (failure !== null) return;
        if (saved >= through) this.#purge = null;
        if (saved >= through) store.isDamaged = false;
        // Appends that could not be read were not sent.
        for (const { id, connected } of peers.all()) if (connected) raft.peerReachable(id);
      });
    }
  }

  #watchFloor(now: number, damaged: DamagedFiles): void {
    const { raft, store, events } = this.#setup;
    const { floor, last } = raft;
    if (floor === null && this.restoredIndex === Number.POSITIVE_INFINITY) {
      this.restoredIndex = last;
      store.mark?.syncNow();
      damaged.removeFloor();
    }
    if (floor === null || raft.trustsLeader || last !== this.#progress.last)
      this.#progress = { last, at: now };
    const wasStalled = this.isStalled;
    this.isStalled = now > this.#progress.at + STALL_TIMEOUT;
    if (floor === null || wasStalled || !this.isStalled) return;
    const end = floor.index === UNKNOWN_INDEX ? `the end of term ${floor.term}` : floor.index;
    events.warning(
      `Repair stalled: the log ends at entry ${last}, and no reachable node has all entries up to ` +
        `${end}. Start all members. If no copy is left, restore a backup, or accept the loss with ` +
        'balsa-admin recover',
    );
  }

  #removeSnapshots(damaged: DamagedFiles): void {
    const { world, events } = this.#setup;
    if (this.#isRemoving) return;
    this.#isRemoving = true;
    damaged.removeSnapshots(world.snapshots, (error) => {
      this.#isRemoving = false;
      if (error !== null) events.warning(`Cannot delete ${damaged.prefix}*: ${error.message}`);
    });
  }

  #repaired(damaged: DamagedFiles): void {
    assert(
      Number.isFinite(this.restoredIndex),
      'a repair ends only when the log is back at its floor',
    );
    damaged.removeSpaceMark();
    this.problem = null;
    this.repairs++;
    this.#setup.events.warning('Storage repaired: log and snapshot are whole again');
  }
}
