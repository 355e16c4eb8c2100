import { addressText } from '../../../base/address.ts';
import { fanOut } from '../../../client/fan-out.ts';
import type { HostPort } from '../../../commands/local.ts';
import { connectPatience } from '../../../replica/links/peer-link.ts';
import { type GroupRecord, groupOf, type News, nodeIdIn } from '../../../slots/state.ts';
import type { GroupsHost } from '../host.ts';
import type { Progress } from '../messages.ts';
import type { AddressBook } from './address-book.ts';
import { type Claimant, type Greeting, greet } from './greeting.ts';

/** No server has this name, so the receiver only says who it is, and starts no check of its own. */
const NOBODY: string = '0'.repeat(40);

/** Before a server or a group is believed to be elsewhere, this looks for it where the slot map has it. */
export class Originals {
  readonly #host: GroupsHost;
  readonly #book: AddressBook;
  /** By group: what its only voter has last reported to this node. */
  readonly #progress: Map<string, Progress> = new Map();

  constructor(host: GroupsHost, book: AddressBook) {
    this.#host = host;
    this.#book = book;
    // Only a leader gets the reports, and an old one may be of a group that has grown since.
    host.events.leadershipChanged.add(() => this.#progress.clear());
  }

  /** Who this process is; null: it is empty, and has met no other. */
  self(): Claimant | null {
    const { node, runId } = this.#host;
    const name = this.#book.ownName;
    const { host, port } = this.#host.address();
    const startedWith = this.#isOnlyCopy ? node.replica?.store.log.recovered.lastIndex : undefined;
    return name === null ? null : { name, runId, host, port, startedWith };
  }

  /** No other member could tell that this node's files are old, and no crash makes them so. */
  get #isOnlyCopy(): boolean {
    const { node, settings } = this.#host;
    return node.replica?.raft.configuration.members.length === 1 && settings.raftLogFsync;
  }

  get ownProgress(): Progress | undefined {
    const { node, runId } = this.#host;
    const name = this.#book.ownName;
    if (!this.#isOnlyCopy || name === null || node.replica === null) return undefined;
    return { name, runId, commit: node.replica.raft.commit };
  }

  noteProgress(group: string, progress: Progress | undefined): void {
    if (progress === undefined) this.#progress.delete(group);
    else this.#progress.set(group, progress);
  }

  /** `done` gets why the server's files must be a copy, or null. */
  checkServer(server: Claimant, done: (why: string | null) => void): void {
    const recorded = this.#book.servers.find(({ name }) => name === server.name);
    const isTwin = ({ name, runId }: Progress | Greeting): boolean =>
      name === server.name && runId !== server.runId;
    const refuse = (why: string): void => {
      this.#host.copies.claimants.noteTwin(nodeIdIn(server.name), server, true);
      done(why);
    };
    const commit = [...this.#progress.values()].find(isTwin)?.commit ?? 0;
    if (recorded === undefined || addressText(recorded) === addressText(server)) done(null);
    else if (commit > (server.startedWith ?? commit))
      refuse(
        `they end at entry ${server.startedWith}, and the original at ${addressText(recorded)} has ${commit}`,
      );
    else
      this.#whoIsAt([recorded], (found) =>
        found.some(isTwin) ? refuse(`the original runs at ${addressText(recorded)}`) : done(null),
      );
  }

  /** Whether the group works at the addresses of this record. */
  hasLeader({ id, cluster = id, nodes }: GroupRecord, done: (hasLeader: boolean) => void): void {
    const isLed = ({ members, canLink }: Greeting): boolean =>
      canLink && members[0]?.clusterId === cluster;
    this.#whoIsAt(nodes, (found) => done(found.some(isLed)));
  }

  /** `done` gets why two maps must not be linked, or null: a group and its restored copy both work. */
  checkLink(ours: News, theirs: News, done: (why: string | null) => void): void {
    const pairs = ours.groups.flatMap((own) => {
      const other = groupOf(theirs, own.id);
      return own.cluster && other?.cluster && own.cluster !== other.cluster ? [[own, other]] : [];
    });
    fanOut<GroupRecord, boolean>(
      pairs.flat(),
      (record, answer) => this.hasLeader(record, answer),
      (works) => {
        const rivals = pairs.find((pair) => pair.every((record) => works.get(record)));
        const places = rivals
          ?.map(({ nodes }) => nodes.map(addressText).join(', '))
          .join(' and at ');
        done(
          rivals === undefined
            ? null
            : `group ${rivals[0]?.id} runs twice: at ${places}. A restored copy can replace a group only once that is stopped`,
        );
      },
    );
  }

  /** It waits only briefly, because a caller waits for the result. */
  #whoIsAt(addresses: readonly HostPort[], done: (servers: Greeting[]) => void): void {
    const { host, port } = this.#host.address();
    const own = { name: NOBODY, runId: '', host, port, members: [], contacts: [], canLink: false };
    const timeout = connectPatience(this.#host.settings);
    fanOut<HostPort, Greeting | null>(
      addresses,
      (to, answer) => greet(this.#host, to, own, timeout, answer),
      (replies) => done([...replies.values()].filter((reply) => reply !== null)),
    );
  }
}
