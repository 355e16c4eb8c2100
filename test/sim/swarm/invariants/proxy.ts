/**
 * A proxied write runs at most once, and in its client's order (src/server/proxy/client.ts). What a node
 * concludes about its commands is checked against the entries that leaders have really appended.
 */
import type { Origin } from '../../../../src/replica/entry-header.ts';
import { FIRST_FOREIGN_NODE } from '../../../../src/replica/outcomes/outcomes.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type { ProxiedCommand } from '../../../../src/server/proxy/client-queue.ts';
import type { Verdict } from '../../../../src/server/proxy/in-doubt.ts';
import type { Link } from '../../../../src/server/proxy/link.ts';
import type { ProxyCommandHead } from '../../../../src/server/proxy/protocol.ts';
import type { PendingReply } from '../../../../src/server/session/session.ts';
import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';
import type { Consensus } from './consensus.ts';
import type { Position } from './durable-log.ts';

/** Milliseconds that may pass between a leader's look at a deadline and its append. */
const DEADLINE_SLACK = 100;
/** Milliseconds after its append from which a reply may be lost. Looking at all would double a run's cost. */
const OVERDUE = 10;

type Sender = Pick<Origin, 'node' | 'incarnation'>;

/** The link over which a process sends to one group, and what has become of its writes, by sequence. */
interface Source {
  link?: Link;
  /** False once that process has ended. */
  isRunning?: () => boolean;
  readonly node: number;
  readonly entries: Map<number, Appended>;
  /** The writes that it has taken for not run. */
  readonly withdrawn: Set<number>;
}

interface Appended extends Position {
  readonly source: Source;
  readonly sequence: number;
  readonly consensus: Consensus;
  readonly at: number;
}

const mayCommit = (entry?: Appended): boolean => entry?.consensus.mayCommit(entry) === true;

export class Proxying {
  readonly #run: Run;
  readonly #sources: Map<string, Source> = new Map();
  readonly #byLink: WeakMap<Link, Source> = new WeakMap();
  /** The entries whose replies their nodes may not have got yet. */
  readonly #unanswered: Set<Appended> = new Set();

  constructor(run: Run) {
    this.#run = run;
  }

  opened(node: Node, link: Link, sender: Sender): void {
    const { server } = node;
    const source = this.#sourceOf(sender);
    source.link = link;
    source.isRunning = () => node.server === server;
    this.#byLink.set(link, source);
  }

  /** A leader has appended a client's command, which has a `head` if it comes from another node. */
  appended(node: Node, consensus: Consensus, pending: PendingReply, head?: ProxyCommandHead): void {
    const { header, index, term } = pending;
    if (header === null || header.node === 0) return;
    const [source, { sequence }] = [this.#sourceOf(header), header];
    const entry = { index, term, source, sequence, consensus, at: this.#run.now };
    if (head !== undefined)
      this.#checkTerms(node, pending, head, source.link?.unanswered.get(sequence));
    if (source.entries.has(sequence)) this.#fail(node, 'appends a second entry for', pending);
    if (source.withdrawn.has(sequence) && mayCommit(entry))
      this.#fail(node, 'appends a command that its node has taken for not run:', pending);
    source.entries.set(sequence, entry);
    if (head !== undefined) this.#unanswered.add(entry);
  }

  /** A node settles a command without its reply. A leader's refusal counts as `resend`. */
  decided(node: Node, link: Link, command: ProxiedCommand, verdict: Verdict): void {
    const source = this.#byLink.get(link);
    if (source === undefined || verdict === 'unknown') return;
    const { sequence, pending, queue } = command;
    const entry = source.entries.get(sequence);
    if (verdict === 'answer') {
      if (entry?.consensus.isCommitted(entry) === false)
        this.#fail(node, 'answers from an entry that is not committed:', pending);
      return;
    }
    source.withdrawn.add(sequence);
    if (mayCommit(entry))
      this.#fail(node, `takes a command for not run that has entry ${entry.index}:`, pending);
    // A message observes nothing, so it may be published late.
    if (verdict === 'refused' || pending.command.group === 'pubsub') return;
    for (const [later, other] of link.unanswered.inOrder())
      if (other.queue === queue && other.pending.order > pending.order)
        if (mayCommit(source.entries.get(later)))
          this.#fail(node, 'sends a command again behind a later write of its client:', pending);
  }

  /** A follower runs a proxied read itself, on a state between the writes before and behind it. */
  readsHere(node: Node, link: Link, read: PendingReply): void {
    const { applied } = node.replica;
    for (const [sequence, { pending }] of link.unanswered.inOrder()) {
      const entry = this.#byLink.get(link)?.entries.get(sequence);
      if (pending.session !== read.session || !mayCommit(entry)) continue;
      if (pending.order < read.order !== entry.index <= applied)
        this.#fail(node, `reads out of order with the write in entry ${entry.index}:`, read);
    }
  }

  /** A snapshot has brought some of a follower's proxied writes. It must never run the reads before them. */
  loadedSnapshot(node: Node, link: Link, { applied }: Replica): void {
    for (const [sequence, { pending, queue }] of link.unanswered.inOrder()) {
      const entry = this.#byLink.get(link)?.entries.get(sequence);
      const read = queue.reads.first?.pending;
      if (read?.order < pending.order && mayCommit(entry) && entry.index <= applied)
        this.#fail(node, `may still run a read that precedes entry ${entry.index}:`, read);
    }
  }

  /** Any member may have to tell a node what has become of its writes, or else that it no longer knows. */
  checkOutcomes(node: Node, consensus: Consensus, replica: Replica): void {
    for (const entry of this.#unanswered) {
      const { source, sequence, index, at } = entry;
      if (at > this.#run.now - OVERDUE) return;
      const command = source.link?.unanswered.get(sequence);
      // A blocking command gets its outcome from a later entry.
      const isOpen = command?.fate === 'unseen' && !command.pending.isPatient && source.isRunning();
      if (!isOpen) this.#unanswered.delete(entry);
      else if (entry.consensus === consensus && index <= replica.applied)
        if (consensus.isCommitted(entry) && !this.#accountsFor(replica, entry))
          this.#fail(node, `has forgotten the outcome of entry ${index}:`, command.pending);
    }
  }

  /** A node of another group takes a missing history for dropped, but a member takes it for empty. */
  #accountsFor({ outcomes, raft }: Replica, { source, sequence, index }: Appended): boolean {
    const kept = outcomes.of(source.node);
    if (kept === undefined || this.#sourceOf(kept) !== source)
      return !raft.committedConfiguration.members.some(({ id }) => id === source.node);
    return kept.droppedUpTo >= index || kept.outcomes.some(([, one]) => one === sequence);
  }

  /** A leader appends a command only as it was sent: for this term, this user, and before its deadline. */
  #checkTerms(
    node: Node,
    pending: PendingReply,
    head: ProxyCommandHead,
    sent?: ProxiedCommand,
  ): void {
    const late = node.machine.localTime - head.deadline;
    if (late > DEADLINE_SLACK)
      this.#fail(node, `appends a command ${late.toFixed(0)} ms after its deadline:`, pending);
    if (pending.term !== head.term)
      this.#fail(node, `appends a command of term ${head.term} in term ${pending.term}:`, pending);
    const { db, user } = sent?.pending ?? pending;
    if (pending.db !== db || (user !== '' && pending.user !== user))
      this.#fail(node, 'appends a command for another user or database:', pending);
  }

  /** A link to another group has a random number of its own, and so needs no incarnation. */
  #sourceOf({ node, incarnation }: Sender): Source {
    const key = node >= FIRST_FOREIGN_NODE ? `${node}` : `${node} ${incarnation}`;
    if (!this.#sources.has(key))
      this.#sources.set(key, { node, entries: new Map(), withdrawn: new Set() });
    return this.#sources.get(key);
  }

  #fail(node: Node, text: string, { command }: PendingReply): void {
    // With a group's data, its entries and their outcomes are lost, and the operator has accepted that.
    if (!this.#run.fleet.hasLostData)
      this.#run.fail('invariant', `${node.name} ${text} ${command.name}`);
  }
}
