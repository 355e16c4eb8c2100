import { NO_NODE } from '../../base/ids.ts';
import { dataMembers, dataVoterIds, witnessesOf } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ONE_DATA_MEMBER } from '../../status/health.ts';
import type { SlotStore } from '../groups/slot-store.ts';
import type { Fields } from '../local/info-sections.ts';
import type { Node } from '../node/node.ts';
import type { HostedWitness, WitnessHost } from './hosted-witness.ts';
import { Hosting } from './hosting.ts';
import { Placement } from './placement.ts';
import type { Directory } from './placement-rules.ts';

/** Milliseconds for which a group may be fragile without a warning: a node may be about to join. */
const WARNING_DELAY = 30_000;
/** Milliseconds without a leader after which a hosted witness checks whether it is still wanted. */
const LEADERLESS_DELAY = 10_000;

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
  /** Since when hosted witnesses have had no leader. */
  readonly #leaderlessAt: WeakMap<HostedWitness, number> = new WeakMap();

  constructor(server: WitnessHost & { readonly groups: { readonly store: SlotStore } }) {
    this.#server = server;
    this.hosted = new Hosting(server);
    const directory = (): Directory | null => server.groups.store.view?.state ?? null;
    new Placement(server, directory);
    server.events.tick.add(() => this.#lookAtLeaderless(directory()));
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

  /** A group that has a leader removes its witness itself, but may fail to tell it. */
  #lookAtLeaderless(directory: Directory | null): void {
    const now = this.#server.now();
    for (const witness of this.hosted.all()) {
      const since = this.#leaderlessAt.get(witness) ?? now;
      const isDue = now >= since + LEADERLESS_DELAY;
      if (witness.node?.member?.leader !== NO_NODE) this.#leaderlessAt.delete(witness);
      else this.#leaderlessAt.set(witness, isDue ? now : since);
      if (!isDue || witness.isBusy || !this.#leaderlessAt.has(witness)) continue;
      const group = directory?.groups.find(({ id }) => id === witness.clusterId);
      if (group?.status === 'forgotten') witness.archive('its group has left the cluster');
      else if (group !== undefined)
        witness.checkMembership(group.nodes.map(({ host, port }) => ({ host, port })));
    }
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
  const isAlone = dataMembers(configuration).length === 1 && configuration.members.length > 1;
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
