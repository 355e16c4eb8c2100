import { dataVoterIds, electableMembers, witnessesOf } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ONE_DATA_MEMBER } from '../../status/health.ts';
import type { Shared } from '../node/shared.ts';

/** Milliseconds for which a group may be fragile without a warning: a node may be about to join. */
const WARNING_DELAY = 30_000;

const NO_WITNESS: string =
  'This group has two voters and no witness, so it stops when either fails. Join a third node, ' +
  'or a witness (raft.witness yes)';

/** `missing`: two data voters have none. `none`: there is none, and none is needed. */
type WitnessStatus = 'none' | 'missing' | 'joining' | 'unreachable' | 'ok';

/** Warns of a group that lacks a witness, and passes new settings on to this server's witnesses. */
export class Witnesses {
  readonly #server: Shared;
  /** Why the group does not survive the loss of a node, and when to log that; null: no warning is due. */
  #warning: { readonly text: string; at: number } | null = null;

  constructor(server: Shared) {
    this.#server = server;
    server.events.memberTick.add((replica) => this.#warnIfFragile(replica));
    server.config.onChange(() => {
      if (server.settings.raftWitness) server.node.member?.reconfigure();
      for (const { node } of server.services.witnesses?.all() ?? []) node?.member?.reconfigure();
    });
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
}

/** The section `raft_witness` of INFO. */
export function witnessFields({
  node,
  settings,
  services,
}: Shared): (readonly [string, string | number])[] {
  const hosted = services.witnesses?.all() ?? [];
  return [
    ['raft_is_reader', settings.raftReader ? 'yes' : 'no'],
    ['raft_is_witness', settings.raftWitness ? 'yes' : 'no'],
    ['raft_witness_status', node.member === null ? 'none' : statusOf(node.member)],
    ['raft_hosted_witnesses', hosted.length],
    ...hosted.map((witness, i) => [`raft_hosted_witness${i}`, witness.describe()] as const),
  ];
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
