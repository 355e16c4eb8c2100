import { NO_NODE } from '../../base/ids.ts';
import { dataVoterIds, electableMembers, witnessesOf } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { ONE_DATA_MEMBER } from '../../status/health.ts';
import type { Groups } from '../groups/groups.ts';
import type { Fields } from '../local/info-sections.ts';
import type { CopyGuard } from '../node/copies/copy-guard.ts';
import type { Node } from '../node/node.ts';
import type { HostedWitness, WitnessHost } from './hosted-witness.ts';
import { Hosting } from './hosting.ts';
import { Leftovers } from './leftovers.ts';
import { Placement } from './placement.ts';
import type { Directory } from './placement-rules.ts';

/** Milliseconds for which a group may be fragile without a warning: a node may be about to join. */
const WARNING_DELAY = 30_000;

const BAD_MODE = new ErrorReply('ERR expected CHECK or PLACE');
const NO_WITNESS: string =
  'This group has two voters and no witness, so it stops when either fails. Join a third node, ' +
  'or a witness (raft.witness yes)';

/** `missing`: two data voters have none. `none`: there is none, and none is needed. */
type WitnessStatus = 'none' | 'missing' | 'joining' | 'unreachable' | 'ok';

/** All that a server has to do with witnesses: its cluster's, and those that it hosts. */
export class Witnesses {
  readonly hosted: Hosting;
  readonly #server: WitnessHost;
  /** Why the group does not survive the loss of a node, and when to log that; null: no warning is due. */
  #warning: { readonly text: string; at: number } | null = null;

  constructor(server: WitnessHost & { readonly groups: Pick<Groups, 'store' | 'requests'> }) {
    this.#server = server;
    this.hosted = new Hosting(server);
    const directory = (): Directory | null => server.groups.store.view?.state ?? null;
    const placement = new Placement(server, directory);
    server.groups.requests.add('WITNESS', 'operator', 1, (args, done) => {
      const { replica } = server.node;
      if (!args.is(0, 'CHECK') && !args.is(0, 'PLACE')) done(BAD_MODE);
      else if (replica === null) done(null);
      else placement.review(replica, args.is(0, 'PLACE'), done);
    });
    new Leftovers(server, this.hosted, () => server.groups.store.lastView?.state ?? null);
    server.events.memberTick.add((replica) => this.#warnIfFragile(replica));
    server.config.onChange(() => {
      if (server.settings.raftWitness) server.node.member?.reconfigure();
      for (const { node } of this.hosted.all()) node?.member?.reconfigure();
    });
  }

  /** The hosted witness of a cluster, if it runs. */
  nodeOf(clusterId: string): Node | undefined {
    return this.hosted.get(clusterId)?.node;
  }

  /** The copy guard of a hosted witness with these ids, also if the witness does not run yet. */
  copyGuardOf(clusterId: string, id: number): CopyGuard | undefined {
    const witness = this.hosted.get(clusterId);
    const own = witness?.node?.member?.self ?? witness?.copies.checkedId;
    return own === id ? witness?.copies : undefined;
  }

  #warnIfFragile(replica: Replica): void {
    const now = this.#server.now();
    const text = fragility(replica);
    if (text === null) this.#warning = null;
    else if (text !== this.#warning?.text) this.#warning = { text, at: now + WARNING_DELAY };
    if (this.#warning === null || now < this.#warning.at) return;
    this.#warning.at = Number.POSITIVE_INFINITY;
    this.#server.logger.warning(this.#warning.text);
  }

  /** For INFO. */
  get fields(): Fields {
    const { node, settings } = this.#server;
    const hosted = this.hosted.all();
    return [
      ['raft_is_reader', settings.raftReader ? 'yes' : 'no'],
      ['raft_is_witness', settings.raftWitness ? 'yes' : 'no'],
      ['raft_witness_status', node.member === null ? 'none' : statusOf(node.member)],
      ['raft_hosted_witnesses', hosted.length],
      ...hosted.map((witness, i) => [`raft_hosted_witness${i}`, describe(witness)] as const),
    ];
  }
}

function fragility(replica: Replica): string | null {
  const { configuration } = replica.raft;
  if (statusOf(replica) === 'missing') return NO_WITNESS;
  const isAlone =
    electableMembers(configuration).length === 1 && witnessesOf(configuration).length > 0;
  return isAlone ? ONE_DATA_MEMBER : null;
}

function statusOf({ raft: { configuration }, peers, self }: Replica): WitnessStatus {
  const witnesses = witnessesOf(configuration);
  if (witnesses.length === 0) return dataVoterIds(configuration).length === 2 ? 'missing' : 'none';
  const reached = witnesses.filter(({ id }) => id === self || peers.link(id)?.connected === true);
  if (reached.length === 0) return 'unreachable';
  return reached.some(({ voting }) => voting) ? 'ok' : 'joining';
}

function describe({ clusterId, status, node }: HostedWitness): string {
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
