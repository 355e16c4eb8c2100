import { NO_NODE } from '../../base/ids.ts';
import { sha1 } from '../../base/sha1.ts';
import {
  type StoredSetting,
  settingsVersion,
  storedSettings,
} from '../../commands/policy/settings.ts';
import { type PolicyName, setPolicy, storedPolicy } from '../../commands/policy/stored.ts';
import type { NameAndValue } from '../../config/config.ts';
import { quoteWord } from '../../config/words.ts';
import type { Replica } from '../../replica/replica.ts';
import { isError } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';

/** Milliseconds that CONFIG SET waits for this node's records. */
const RECORD_TIMEOUT = 500;

interface Waiter {
  readonly changes: readonly NameAndValue[];
  readonly deadline: number;
  readonly done: () => void;
}

interface Parts extends Pick<Shared, 'config' | 'logger' | 'events' | 'node' | 'own' | 'now'> {
  readonly reads: { readonly isCaughtUp: boolean };
}

/**
 * Puts the parameters into force that CONFIG SET has stored for all nodes. They outlast a restart, but an
 * edit of a node's configuration must count too. So for each stored value a node records in the log what it
 * had been launched with. If that differs at a later start, the edit is the newer wish, and holds on that
 * node until the next CONFIG SET.
 */
export class SharedSettings {
  readonly #host: Parts;
  /** By parameter: what was last put into force. A CONFIG SET on the main port holds until that changes. */
  readonly #inForce: Map<string, string> = new Map();
  #settings: readonly StoredSetting[] = [];
  #version = 0;
  #isRecording = false;
  /** It has applied the records of its earlier starts. */
  #hasCaughtUp = false;
  /** Records may be missing, and the next one need not wait for a tick. */
  #isUrgent = false;
  /** By parameter: the version whose record was sent last. */
  readonly #sent: Map<string, number> = new Map();
  readonly #waiters: Set<Waiter> = new Set();

  constructor(host: Parts) {
    this.#host = host;
    host.events.turnEnded.add((replica) => {
      this.#refresh(replica);
      if (this.#isUrgent && this.#hasCaughtUp) this.#record(replica);
      if (this.#waiters.size > 0) this.#release();
    });
    host.events.memberTick.add((replica) => {
      if (this.#version > 0 && this.#hasCaughtUp) this.#record(replica);
    });
    host.events.tick.add(() => this.#release());
  }

  /**
   * Calls back once this node has made its records for `changes`, which are stored, so that an edit
   * counts even if the node is stopped right after the reply to CONFIG SET.
   */
  afterRecords(changes: readonly NameAndValue[], done: () => void): void {
    this.#waiters.add({ changes, deadline: this.#host.now() + RECORD_TIMEOUT, done });
    this.#host.node.replica?.turns.request();
  }

  #release(): void {
    for (const waiter of this.#waiters) {
      this.#host.node.replica?.awaitCommits();
      const isDone = !this.#isUrgent && waiter.changes.every((change) => this.#hasApplied(change));
      if (!isDone && this.#host.now() < waiter.deadline) continue;
      this.#waiters.delete(waiter);
      waiter.done();
    }
  }

  #hasApplied([name, value]: NameAndValue): boolean {
    return this.#settings.some((stored) => stored.name === name && stored.value === value);
  }

  #refresh(replica: Replica): void {
    const version = settingsVersion(replica.keyspace);
    if ((version === this.#version && this.#hasCaughtUp) || replica.snapshots.isLoading) return;
    if (version !== this.#version) {
      this.#settings = storedSettings(replica.keyspace);
      this.#isUrgent = true;
    }
    this.#version = version;
    for (const setting of this.#settings) this.#enforce(setting, this.#isEdited(replica, setting));
    if (this.#hasCaughtUp || !this.#host.reads.isCaughtUp) return;
    this.#hasCaughtUp = true;
    for (const setting of this.#settings) this.#report(setting, this.#isEdited(replica, setting));
  }

  /** The record that this process would make: the version of the stored value, and its own launch value. */
  #recordOf({ name, version }: StoredSetting): string {
    return `${version} ${sha1(this.#host.config.launchText(name))}`;
  }

  /** The record in the log; empty if there is none for this version of the value. */
  #recorded({ keyspace, self }: Replica, { name, version }: StoredSetting): string {
    const record = storedPolicy(keyspace, recordName(self, name));
    return record.startsWith(`${version} `) ? record : '';
  }

  #isEdited(replica: Replica, setting: StoredSetting): boolean {
    const recorded = this.#recorded(replica, setting);
    return recorded !== '' && recorded !== this.#recordOf(setting);
  }

  #enforce({ name, value, version }: StoredSetting, isEdited: boolean): void {
    const { config, logger } = this.#host;
    if (this.#inForce.get(name) === `${version} ${isEdited}`) return;
    this.#inForce.set(name, `${version} ${isEdited}`);
    const text = isEdited ? config.launchText(name) : value;
    const refusal = config.set([[name, text]], { initialized: true });
    if (refusal === null) return;
    logger.warning(
      `The cluster's setting ${name} ${quoteWord(value)} does not hold on this node: ${refusal.text}. ` +
        'Set a value that all nodes accept',
    );
  }

  /** One entry at a time. */
  #record(replica: Replica): void {
    if (this.#isRecording || replica.leader === NO_NODE || replica.snapshots.isLoading) return;
    // A follower has the reply before it applies the entry, and must not send that record again at once.
    const isSent = ({ name, version }: StoredSetting): boolean =>
      this.#isUrgent && this.#sent.get(name) === version;
    const setting = this.#settings.find(
      (each) => this.#recorded(replica, each) === '' && !isSent(each),
    );
    if (setting === undefined) {
      this.#isUrgent = false;
      return;
    }
    this.#isRecording = true;
    this.#sent.set(setting.name, setting.version);
    const name = recordName(replica.self, setting.name);
    this.#host.own.run([setPolicy.name, name, this.#recordOf(setting)], (reply) => {
      this.#isRecording = false;
      if (isError(reply)) this.#isUrgent = false;
      // The entry may have been applied before its reply came, and then no other turn is due.
      replica.turns.request();
    });
  }

  #report({ name, value }: StoredSetting, isEdited: boolean): void {
    const { config, logger } = this.#host;
    if (config.launchText(name) === value) return;
    const own = `${quoteWord(config.launchText(name))} from this node's configuration`;
    const shared = `${quoteWord(value)} from CONFIG SET`;
    logger.notice(
      `${name} is ${isEdited ? `${own}, edited after ${shared}` : `${shared}, and not ${own}`}. ` +
        'CONFIG SET on the standalone port changes it on all nodes',
    );
  }
}

function recordName(node: number, parameter: string): PolicyName {
  return `launched:${node}:${parameter}`;
}
