import { addressText } from '../../../base/address.ts';
import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import { ConnectionError, isTransient } from '../../../client/errors.ts';
import type { IdentityCheck } from '../../../client/group-client.ts';
import { type ErrorReply, isError, OK, type Reply, SimpleString } from '../../../resp/reply.ts';
import type { GroupRecord } from '../../../slots/state.ts';
import { shortId } from '../../../status/problems.ts';
import type { Done, GroupsHost } from '../host.ts';
import { reader } from '../messages.ts';
import type { Quarantine } from '../quarantine.ts';
import type { SlotStore } from '../slot-store.ts';
import type { Claimant } from './greeting.ts';
import type { Originals } from './originals.ts';

/** The argument of RAFT.SLOTS CALLER. */
interface Introduction extends Claimant {
  /** The caller's group, its Raft cluster, and the version of its record. */
  readonly group: string;
  readonly cluster?: string | undefined;
  readonly version: number;
  readonly isLeader: boolean;
  /** The Raft cluster that the caller takes the called group to be, if it knows one. */
  readonly expects?: string | undefined;
}

/**
 * Why a caller is turned away.
 * - `copy`: its files are a copy of another server's.
 * - `replaced`: its group runs elsewhere without it.
 * - `foreign`: the receiver only has the id of the group that it wants.
 */
type Objection = 'copy' | 'replaced' | 'foreign';

const readIntroduction = reader<Introduction>('the introduction', 'introduction');

const objection = (kind: Objection, why: string): Reply => new SimpleString(`${kind} ${why}`);

interface Parts {
  readonly store: SlotStore;
  readonly originals: Originals;
  readonly quarantine: Quarantine;
}

/**
 * A group's id is in every copy and backup of its files. So from feature level 4 on, each connection to
 * another group begins with who calls and whom it expects, and the leader compares that with its slot map.
 */
export class Introductions {
  readonly #host: GroupsHost;
  readonly #parts: Parts;

  constructor(host: GroupsHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
  }

  /** What a new connection to this group must ask before it carries anything else. */
  checkFor(group: string): IdentityCheck | undefined {
    const { node } = this.#host;
    const { view } = this.#parts.store;
    const self = this.#parts.originals.self();
    if (view === null || self === null || group === view.state.self || node.level < FOURTH_LEVEL)
      return undefined;
    const called = view.group(group);
    const own: Introduction = {
      ...self,
      group: view.state.self,
      cluster: node.replica?.clusterId,
      version: view.group(view.state.self)?.version ?? 0,
      isLeader: this.#parts.store.leader !== null,
      expects: called?.version === 0 ? undefined : called?.cluster,
    };
    return {
      question: ['RAFT.SLOTS', 'CALLER', group, JSON.stringify(own)],
      judge: (reply) => this.#answered(group, reply),
    };
  }

  #answered(group: string, reply: Reply): ErrorReply | null {
    // An older release does not know the question. Any other lasting error meets the next command too.
    if (isError(reply)) return isTransient(reply) ? reply : null;
    const [kind, ...words] = reply instanceof SimpleString ? reply.text.split(' ') : [];
    const why = words.join(' ');
    if (kind === 'copy') this.#host.copies.stopAsCopy(why);
    this.#parts.quarantine.setReplaced(group, kind === 'replaced' ? why : null);
    return kind === OK.text ? null : new ConnectionError(why, false);
  }

  /** RAFT.SLOTS CALLER, on a leader. */
  receive(text: string, done: Done): void {
    const caller = readIntroduction(text);
    if (isError(caller)) {
      done(caller);
      return;
    }
    const record = this.#parts.store.view?.group(caller.group);
    if (caller.expects !== undefined && caller.expects !== this.#host.node.replica?.clusterId)
      done(this.#refuseForeign(caller, record));
    else if (record === undefined || record.version === 0 || record.status === 'forgotten')
      done(OK);
    else this.#compare(caller, record, done);
  }

  #refuseForeign(caller: Introduction, record: GroupRecord | undefined): Reply {
    // A group of this cluster has only yet to hear of a restore.
    if (record?.cluster !== undefined && record.version > 0 && record.cluster !== caller.cluster) {
      this.#host.copies.claimants.note(
        caller,
        `its own address: ${addressText(caller)} belongs to another cluster with the same group ids, and ` +
          'redirects its clients here. Stop one of the two clusters, or give this one other addresses',
      );
    }
    return objection(
      'foreign',
      'it has the id of that group, but one of the two is a restored copy',
    );
  }

  #compare(caller: Introduction, record: GroupRecord, done: Done): void {
    const { originals } = this.#parts;
    const isOtherCluster = record.cluster !== undefined && record.cluster !== caller.cluster;
    const isOutdated = caller.version < record.version;
    const isListed = record.nodes.some(({ name }) => name === caller.name);
    if (isOtherCluster && isOutdated) done(this.#refuseRival(caller, record));
    // Only a group changes its record, so its real leader knows the newest.
    else if (isOtherCluster || (caller.isLeader && isOutdated && !isListed))
      originals.hasLeader(record, (lives) => done(lives ? this.#refuseRival(caller, record) : OK));
    else originals.checkServer(caller, (why) => done(why === null ? OK : objection('copy', why)));
  }

  #refuseRival(caller: Introduction, { id, nodes }: GroupRecord): Reply {
    const where = nodes.map(addressText).join(', ');
    this.#host.copies.claimants.note(
      caller,
      `group ${shortId(id)}: it runs at ${where}, and ${addressText(caller)} has other files of it. That ` +
        'server is refused. Stop it',
    );
    return objection('replaced', `its group runs without it at ${where}`);
  }
}
