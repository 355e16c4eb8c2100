import { addressText } from '../../../base/address.ts';
import type { NodeId } from '../../../base/ids.ts';
import type { Logger } from '../../../base/logger.ts';
import { fanOut } from '../../../client/fan-out.ts';
import type { HostPort } from '../../../commands/local.ts';
import { dataMembers, findMember } from '../../../raft/configuration.ts';
import { helloNode, type PeerHello } from '../../../replica/links/handshake.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, type Reply } from '../../../resp/reply.ts';
import type { Alarm } from '../../../status/types.ts';
import type { Timer } from '../../../world/world.ts';
import { peersOf } from '../bootstrap/reports.ts';
import type { StoredMember } from '../node.ts';
import type { Shared } from '../shared.ts';
import { Claimants } from './claimants.ts';
import {
  type Finding,
  findingReply,
  type Inquirer,
  type Inquiry,
  inquire,
  isProven,
} from './inquiry.ts';
import { judge, knownAddresses, type Search } from './verdict.ts';

/** Milliseconds between two rounds of inquiries: before the node starts, and afterwards. */
const SEARCH_INTERVAL = 200;
const WATCH_INTERVAL = 2000;

const STEPS: string =
  'To make the copy a cluster of its own: stop all its servers, run balsa-admin recover --from DIR ' +
  '--dir NEW-DIR --addr HOST:PORT for one data node of each group, start those on NEW-DIR and the others ' +
  'empty, and link several groups with balsa-admin cluster create';

interface Parts extends Inquirer, Pick<Shared, 'node' | 'events' | 'waiting' | 'now'> {
  readonly logger: Pick<Logger, 'notice' | 'warning'>;
  readonly lifecycle: Pick<Shared['lifecycle'], 'isStopping' | 'reopen' | 'unfit'>;
}

/**
 * A copy of a node's files has that node's id, vote and secret, and the addresses of its cluster. So a node
 * whose log has another address for it starts only once it has looked for itself there. A copy that is
 * refused never becomes a member: it neither votes, nor calls another group, nor serves a key.
 */
export class CopyGuard {
  readonly claimants: Claimants;
  /** The reply to commands that need a cluster; null: this node is not refused. */
  refusal: ErrorReply | null = null;
  readonly #host: Parts;
  #stored: StoredMember | null = null;
  #problem = '';
  #findings: Search['findings'] = new Map();
  #timer: Timer | null = null;
  /** The commands that wait for the verdict, which comes in a bounded time; null: there is no search. */
  #waiting: (() => void)[] | null = null;

  constructor(host: Parts) {
    this.#host = host;
    this.claimants = new Claimants(host);
    host.events.closing.add(() => this.#timer?.cancel());
    // The mark outlives a log that an operator has deleted.
    host.events.started.add(() => host.node.markers.unmark('copied'));
  }

  get alarms(): Alarm[] {
    return this.refusal === null
      ? this.claimants.alarms
      : [{ code: 'copied-files', text: this.#problem }];
  }

  /** The id in the files that were checked; undefined until then. */
  get checkedId(): NodeId | undefined {
    return this.#stored?.id;
  }

  /** Decides whether this server may run as the member whose files it has opened. */
  check(stored: StoredMember, done: (mayStart: boolean) => void): void {
    const { node, logger, settings } = this.#host;
    const listed = stored.members.find(({ id }) => id === stored.id);
    // A node that is still catching up is not in its own log. The members then say where it was.
    const recorded = listed ?? this.#host.address();
    this.#stored = stored;
    if (node.markers.has('copied')) {
      this.#refuse(stored, 'an earlier start has found that');
      done(false);
    } else if (this.#isAlone(stored) || (listed !== undefined && this.#listensAt(listed)))
      done(true);
    else {
      if (!this.#announces(recorded))
        logger.notice(
          `This node was at ${addressText(recorded)}. In case its files are a copy, it waits ` +
            `${settings.raftAddressChangeDelay} ms for the original to answer (raft.address-change-delay)`,
        );
      const waiting: (() => void)[] = [];
      this.#waiting = waiting;
      this.#search(stored, recorded, this.#host.now(), (mayStart) => {
        this.#waiting = null;
        done(mayStart);
        for (const resume of waiting) resume();
        this.#host.touch();
      });
    }
  }

  /** Runs a command that needs the node to have started, or answers it with the refusal. */
  afterCheck(done: (reply: Reply) => void, run: () => void): void {
    if (this.#waiting !== null) this.#waiting.push(() => this.afterCheck(done, run));
    else if (this.refusal !== null) done(this.refusal);
    else run();
  }

  /** A copy of a lone server knows nobody whom it could harm. */
  #isAlone({ members, id }: StoredMember): boolean {
    const { groupsFile, witnessesFolder } = this.#host.node.markers;
    const knowsOthers = [groupsFile, witnessesFolder].some(({ files, path }) => files.exists(path));
    return members.length === 0 || (members.every((member) => member.id === id) && !knowsOthers);
  }

  #announces(address: HostPort): boolean {
    return addressText(address) === addressText(this.#host.address());
  }

  /** Announcing an address proves nothing, because `raft.addr` may have been copied too. */
  #listensAt({ host, port }: HostPort): boolean {
    const { settings } = this.#host;
    return settings.bind.includes(host) && [settings.port, settings.tlsPort].includes(port);
  }

  #search(
    stored: StoredMember,
    recorded: HostPort,
    since: number,
    done: (mayStart: boolean) => void,
  ): void {
    const { settings, world } = this.#host;
    const hasMoved = !this.#announces(recorded);
    const isSoleVoter = stored.members.every(({ id, voting }) => id === stored.id || !voting);
    const isListed = stored.members.some(({ id }) => id === stored.id);
    const askedAt = this.#host.now();
    world.process.beat();
    this.#ask(stored, hasMoved || !isListed ? this.#places(stored) : [recorded], (findings) => {
      const times = { elapsed: askedAt - since, delay: settings.raftAddressChangeDelay };
      const verdict = judge({
        own: this.#host.address(),
        recorded,
        peers: peersOf(settings),
        isSoleVoter,
        findings,
        ...times,
      });
      if (verdict.kind === 'wait') {
        this.#timer = world.timers.after(SEARCH_INTERVAL, () =>
          this.#search(stored, recorded, since, done),
        );
        return;
      }
      if (verdict.kind === 'refuse') this.#refuse(stored, verdict.why);
      else if (hasMoved) this.#watch(stored, recorded);
      done(verdict.kind === 'start');
    });
  }

  /** Where the original may be, or a server that knows of it. */
  #places({ members }: StoredMember): HostPort[] {
    return [...members, ...peersOf(this.#host.settings), ...knownAddresses(this.#findings)];
  }

  #ask(
    stored: StoredMember,
    places: readonly HostPort[],
    done: (findings: Search['findings']) => void,
  ): void {
    const targets = new Map(places.map((place) => [addressText(place), place]));
    const state = this.refusal ? 'refused' : this.#host.node.member ? 'running' : 'starting';
    fanOut<HostPort, Finding>(
      [...targets.values()],
      (target, answer) => inquire(this.#host, stored, state, target, answer),
      (answers) => {
        this.#findings = new Map(
          [...answers].map(([target, finding]) => [addressText(target), finding]),
        );
        if (!this.#host.lifecycle.isStopping) done(this.#findings);
      },
    );
  }

  /** The original may have been down or out of reach for longer than this node has waited. */
  #watch(stored: StoredMember, former: HostPort): void {
    const { node, world } = this.#host;
    const at = addressText(former);
    const judgeAgain = (findings: Search['findings']): void => {
      this.#watch(stored, former);
      if (findings.get(at)?.kind !== 'twin' || node.member === null) return;
      const recorded = findMember(node.member.raft.configuration, stored.id);
      // Once its group has recorded the move, this node may have writes that the other process lacks.
      if (recorded && this.#announces(recorded)) this.#reportTwin(node.member, stored, former);
      else this.stopAsCopy(`the original runs at ${at}`);
    };
    this.#timer = world.timers.after(WATCH_INTERVAL, () => this.#ask(stored, [former], judgeAgain));
  }

  /** Nobody asks a witness for its status, so it tells the members, whose leader reports for it. */
  #reportTwin({ isWitness, raft }: Replica, stored: StoredMember, twin: HostPort): void {
    this.claimants.noteTwin(stored.id, twin, false);
    for (const member of isWitness ? dataMembers(raft.configuration) : [])
      inquire(this.#host, stored, 'contested', member, () => {});
  }

  /** This node runs, and has turned out to be a copy. It starts again, as a refused one. */
  stopAsCopy(why: string): void {
    const { node } = this.#host;
    const { isStopping } = this.#host.lifecycle;
    if (isStopping) return;
    const text = `The files of this node are a copy: ${why}`;
    const failure =
      node.member === null ? 'it has no data, so empty its dir' : node.markers.mark('copied');
    if (failure === null) this.#host.lifecycle.reopen(text);
    else this.#host.lifecycle.unfit(`${text}. Stopping: ${failure}`);
  }

  #refuse(stored: StoredMember, why: string): void {
    const { node, logger, waiting } = this.#host;
    const failure = node.markers.mark('copied');
    const cause = `is refused, because its files are a copy of those of node ${stored.id}: ${why}. ${STEPS}`;
    this.#problem =
      `${cause}. If these are the node's latest files, stop the other process for good, delete ` +
      `${node.markers.pathOf('copied')} and restart`;
    this.refusal = new ErrorReply(`CLUSTERDOWN this node ${cause}`);
    logger.warning(`This node ${this.#problem}`);
    if (failure !== null) logger.warning(`A restart would forget this refusal: ${failure}`);
    waiting.wake('leader');
    this.#remind(stored);
  }

  /** The original reports a second claimant for as long as it gets these inquiries. */
  #remind(stored: StoredMember): void {
    this.#ask(stored, this.#places(stored), () => {
      this.#timer = this.#host.world.timers.after(WATCH_INTERVAL, () => this.#remind(stored));
    });
  }

  /** Answers an inquiry. Null: this is the node that it asks for, as the handshake will prove. */
  answer(hello: PeerHello, inquiry: Inquiry): Reply | null {
    const finding = this.#findingFor(hello, inquiry);
    return finding.kind === 'twin' ? null : findingReply(finding);
  }

  #findingFor(hello: PeerHello, inquiry: Inquiry): Finding {
    const { member, state } = this.#host.node;
    const id = helloNode(hello);
    const secret = member?.keys().secret ?? this.#stored?.secret;
    if (secret === undefined) return { kind: state === 'loading' ? 'busy' : 'absent' };
    const isOfGroup =
      hello.clusterId === (member ?? this.#stored)?.clusterId && isProven(hello, inquiry, secret);
    if (!isOfGroup) return { kind: 'absent' };
    if (inquiry.runId === this.#host.runId) return { kind: 'self' };
    if (this.refusal !== null) return { kind: 'copy' };
    if (member === null) return { kind: id === this.#stored?.id ? 'busy' : 'absent' };
    const hasTwin = inquiry.state === 'refused' || inquiry.state === 'contested';
    const isActive = inquiry.state === 'running' || inquiry.state === 'contested';
    if (id === member.self || (hasTwin && member.isLeader && member.roster.isWitness(id)))
      this.claimants.noteTwin(id, hello, !isActive);
    if (id === member.self) return { kind: 'twin' };
    if (member.roster.isGone(id)) return { kind: 'removed' };
    const knownAt = member.member(id);
    return knownAt === undefined ? { kind: 'absent' } : { kind: 'member', knownAt };
  }
}
