import { asNodeId } from '../../../src/base/ids.ts';
import type { Message } from '../../../src/raft/message.ts';
import type { Raft } from '../../../src/raft/raft.ts';
import { Cluster } from '../harness.ts';
import { batchOf } from './chained-log.ts';
import { changesOf, type Look, lookAt, saidBy, tableOf } from './narrator.ts';
import { RAFT, type SimNode } from './sim-node.ts';
import { Speech } from './speech.ts';
import { Tale } from './tale.ts';

/** Longer than the network takes to notice a break, or to reconnect. */
const SETTLING_TIME = 5;
/** What a node may have promised before it started is over then. */
const STARTING_TIME = RAFT.electionTimeout / 2;
/** After this, all nodes have learned of a commit. */
const COMMIT_NOTICE_TIME = 25;
const MAX_DELIVERIES = 1000;
const AT_ONCE: readonly [number, number] = [0, 0];
const NEVER: readonly [number, number] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];

/**
 * A cluster whose messages and disk writes are driven by a script. It describes in words what
 * happens; all invariants are checked as in any other run.
 */
export class Stage {
  readonly #cluster: Cluster;
  readonly #speech: Speech;
  /** Messages sent and not delivered, oldest first. */
  #mail: Message[] = [];
  readonly #looks: Map<number, Look> = new Map();
  /** The last message of each kind on each link. */
  readonly #said: Map<string, string> = new Map();
  readonly #tale: Tale = new Tale();

  constructor(voters: number, entriesPerAppend: number) {
    this.#cluster = new Cluster({
      seed: 1,
      voters,
      raft: { maxAppendBytes: entriesPerAppend },
      diskDelay: AT_ONCE,
      sabotage: { outgoing: (message, node) => this.#post(message, node) },
    });
    this.#speech = new Speech(this.#cluster.nodes, this.#cluster.checker.history);
    this.#settle(STARTING_TIME);
    this.#tale.take();
  }

  /** What has happened since the last call. */
  takeLines(): string[] {
    return this.#tale.take();
  }

  /** Keeps a message, with its entries, until it is delivered; the harness itself sends nothing. */
  #post(message: Message, node: SimNode): null {
    this.#speech.check(node, message);
    this.#tellChanges(node);
    const { network } = this.#cluster;
    const isLost = !network.isUp(message.from, message.to);
    if (isLost) network.connect(message.from, message.to);
    const whole =
      message.kind === 'append'
        ? {
            ...message,
            entries: batchOf(message.first, node.log.slice(message.first, message.last)),
          }
        : message;
    if (!isLost) this.#mail.push(whole);
    this.#tellMessage(whole, isLost);
    return null;
  }

  #tellMessage(message: Message, isLost: boolean): void {
    const text = `${saidBy(message)}${isLost ? ' (lost)' : ''}`;
    if (!this.#isOldNews(message, text)) this.#tale.said(message.from, message.to, text);
  }

  /** A message that a leader or follower keeps repeating; an answer with neither a read nor a newer term. */
  #isOldNews(message: Message, text: string): boolean {
    const { kind, from, to, term } = message;
    if (kind === 'vote-request' || kind === 'vote-response') return false;
    if (kind === 'heartbeat-response' && message.readSequence === 0) {
      return term === this.#cluster.node(to).raft?.term;
    }
    const link = `${kind} ${from} ${to}`;
    const isRepeated = this.#said.get(link) === text;
    this.#said.set(link, text);
    return isRepeated;
  }

  #tellChanges(node: SimNode): void {
    const look = lookAt(node);
    const changes = changesOf(this.#looks.get(node.id), look);
    if (changes !== '') this.#tale.happened(node.id, changes);
    this.#looks.set(node.id, look);
  }

  /** Time passes, and no message moves. */
  #wait(milliseconds: number): void {
    this.#cluster.run(milliseconds);
    for (const node of this.#cluster.nodes.values()) this.#tellChanges(node);
  }

  /** The nodes notice broken connections, and open those they can. No timer expires meanwhile. */
  #settle(time = SETTLING_TIME): void {
    const { nodes, network, scheduler } = this.#cluster;
    for (const from of nodes.keys()) {
      for (const to of nodes.keys()) if (from !== to) network.connect(from, to);
    }
    this.#drawTimersUpTo(scheduler.now + time);
    this.#wait(time);
  }

  /** Redraws the timers of nodes that would campaign before `time`. */
  #drawTimersUpTo(time: number, but = 0): void {
    for (const { id, raft } of this.#cluster.nodes.values()) {
      if (raft === null || raft.role === 'leader' || id === but) continue;
      while (raft.deadline <= time) this.#cluster.call(id, drawTimer);
    }
  }

  /** Every message takes 1 ms. */
  time(milliseconds: number): void {
    for (let i = 0; i < milliseconds; i++) {
      this.#deliverAll(this.#mail.splice(0));
      this.#wait(1);
    }
  }

  /** Delivers messages, oldest first, and those they cause, until `done` or all is quiet. */
  deliver(done: () => boolean = () => false): void {
    for (let left = MAX_DELIVERIES; this.#mail.length > 0 && !done(); left--) {
      if (left === 0) throw new Error('The messages have no end');
      this.#deliverAll(this.#mail.splice(0, 1));
    }
  }

  /** Messages under way when `id` becomes leader are not delivered yet. */
  deliverUntilLeader(id: number): void {
    const isLeader = (): boolean => this.#cluster.raft(id).role === 'leader';
    this.deliver(isLeader);
    if (!isLeader()) throw new Error(`Node ${id} is not elected`);
  }

  /** Delivers the messages now under way from some nodes to others. */
  deliverFrom(from: readonly number[], to: readonly number[]): void {
    const isMeant = (message: Message): boolean =>
      from.includes(message.from) && to.includes(message.to);
    const meant = this.#mail.filter(isMeant);
    if (meant.length === 0) throw new Error(`Nothing is on its way from ${from} to ${to}`);
    this.#mail = this.#mail.filter((message) => !isMeant(message));
    this.#deliverAll(meant);
  }

  #deliverAll(messages: readonly Message[]): void {
    for (const message of messages) {
      // While a snapshot replaces the log, nothing may be accepted.
      if (this.#cluster.node(message.to).installing) this.#mail.push(message);
      else this.#call(message.to, (raft) => raft.step(message));
    }
  }

  #call<T>(id: number, action: (raft: Raft) => T): T | null {
    const result = this.#cluster.call(id, action);
    this.#wait(0);
    return result;
  }

  /** Election timers are random (§3.4): they are redrawn until that of `id` expires first. */
  timeout(id: number): void {
    const raft = this.#cluster.raft(id);
    const { now } = this.#cluster.scheduler;
    while (raft.deadline > now + 1.5 * raft.electionTimeout) this.#cluster.call(id, drawTimer);
    this.#drawTimersUpTo(raft.deadline, id);
    this.time(Math.ceil(raft.deadline - now));
  }

  /** Makes `id` the leader, and lets all learn what is committed; other transcripts tell how. */
  elect(id: number): void {
    this.#call(id, (raft) => raft.campaign());
    this.deliverUntilLeader(id);
    this.deliver();
    this.time(COMMIT_NOTICE_TIME);
    this.#tale.take();
    this.#tale.happened(id, `leader of term ${this.#cluster.raft(id).term}`);
  }

  propose(id: number): void {
    if (this.#cluster.propose(id) === null) this.#tale.happened(id, 'takes no entries');
    this.#wait(0);
  }

  read(id: number): void {
    if (!this.#cluster.read(id)) throw new Error(`Node ${id} does not lead`);
    const read = this.#cluster.node(id).reads.at(-1);
    this.#tale.happened(id, `read ${read?.number} is of commit index ${read?.index}`);
    this.#wait(0);
  }

  awaitCommits(id: number): void {
    this.#call(id, (raft) => raft.awaitCommits());
  }

  transfer(from: number, to: number): void {
    const refusal = this.#call(from, (raft) => raft.transfer(asNodeId(to)));
    if (refusal !== null) this.#tale.happened(from, `refuses: ${refusal}`);
  }

  /** Adds a node, with an empty disk. */
  add(id: number): void {
    this.#cluster.addNode(id);
    this.#settle();
    this.#change((leader) => this.#cluster.addLearner(leader, id));
  }

  remove(id: number): void {
    this.#change((leader) => this.#cluster.remove(leader, id));
  }

  #change(propose: (leader: number) => boolean): void {
    const leader = this.#cluster.leader()?.id ?? 0;
    if (!propose(leader)) this.#tale.happened(leader, 'refuses');
    this.#wait(0);
  }

  /** From now on the disk of `id` writes only in {@link persist}. */
  holdDisk(id: number): void {
    this.#cluster.node(id).diskDelay = NEVER;
  }

  releaseDisk(id: number): void {
    this.#cluster.node(id).diskDelay = AT_ONCE;
    this.persist(id);
  }

  /** Makes everything queued for the disk of `id` durable. */
  persist(id: number): void {
    const { disk } = this.#cluster.node(id);
    const sequence = disk.write(disk.queue.length);
    // A write begun by the harness may never end.
    disk.abandonQueue();
    this.#call(id, (raft) => raft.persisted(sequence));
  }

  /** Takes a snapshot of everything committed at `id`, and drops those entries. */
  snapshot(id: number): void {
    this.#cluster.snapshots.cutAll(this.#cluster.node(id));
    this.#settle();
  }

  crash(id: number): void {
    this.#cluster.crash(id);
    this.#mail = this.#mail.filter(({ from, to }) => from !== id && to !== id);
    this.#settle();
  }

  start(id: number): void {
    this.#cluster.restart(id);
    this.#settle();
  }

  /** Breaks the connections between the two sides, and loses everything on them. */
  cut(left: readonly number[], right: readonly number[]): void {
    const { network } = this.#cluster;
    const isCut = (from: number, to: number): boolean => network.isCut(from, to);
    for (const a of left) {
      for (const b of right) {
        network.cut(a, b);
        network.cut(b, a);
        network.break(a, b);
      }
    }
    this.#mail = this.#mail.filter(({ from, to }) => !isCut(from, to));
    this.#settle();
  }

  heal(): void {
    this.#cluster.network.healAll();
    this.#settle();
  }

  /** All nodes and their logs, as a table. */
  state(): string[] {
    return tableOf([...this.#cluster.nodes.values()]);
  }
}

/** A node that has loaded its state draws a new election timeout. */
function drawTimer(raft: Raft): void {
  raft.loading = true;
  raft.loading = false;
}
