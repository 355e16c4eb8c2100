import { addressText } from '../../../base/address.ts';
import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { type ConnectionSetup, request } from '../../../client/connection.ts';
import type { HostPort } from '../../../commands/local.ts';
import { isError, type Reply } from '../../../resp/reply.ts';

/** A node's reply to RAFT.NODE PROBE, as JSON. */
export type Report = EmptyReport | MemberReport;

export interface EmptyReport extends HostPort {
  readonly state: 'empty';
  /** Reserved on its disk, so a node that loses the disk comes back with another. */
  readonly id: number;
  /** Its `raft.peers`, sorted. */
  readonly peers: string;
  /** The highest feature level that it allows. */
  readonly level: number;
  /** Why it takes no part in a new cluster; empty: it does. */
  readonly objection: string;
  /** Its only objection is `raft.auto-init no`, which RAFT.CLUSTER INIT on any peer overrules. */
  readonly awaitsInit?: true;
  readonly isWitness?: true;
  readonly isReader?: true;
  /** Tells the Redis files in its `dir` from others; empty or absent: it has none. */
  readonly redisData?: string;
}

export interface MemberReport {
  readonly state: 'member';
  readonly id: number;
  readonly clusterId: string;
  /** Its newest configuration, and the index of that. */
  readonly members: readonly ({ readonly id: number; readonly isReader?: true } & HostPort)[];
  readonly index: number;
  /** Only for an empty node that is among the founding members. */
  readonly invitation?: Invitation;
}

/** What a founding member needs to create its log. */
export interface Invitation {
  readonly secret: string;
  readonly level: number;
  /** The founding entries in base64; empty once the log is compacted. */
  readonly records: string;
  /** The sender's commit index. */
  readonly commit: number;
  /** Clients need not log in. */
  readonly isOpen: boolean;
}

/** A peer's report, or why there is none. */
export type Answer = { readonly address: HostPort } & (
  | Report
  | { readonly state: 'unknown'; readonly why: string }
);

function readReport(reply: Reply): Report | string {
  if (isError(reply)) {
    const isLogin = /^(NOAUTH|WRONGPASS|NOPERM)/.test(reply.text);
    return isLogin ? `${reply.text} Set the same raft.cluster-password on all nodes` : reply.text;
  }
  const report = readPeerJson<Report>('report', String(reply));
  return report instanceof Malformed ? report.describe('unexpected reply: its report') : report;
}

/** Sends `command` to all addresses at once. `done` gets their answers, in the same order. */
export function probe(
  setup: ConnectionSetup,
  addresses: readonly HostPort[],
  command: readonly string[],
  done: (answers: readonly Answer[]) => void,
): void {
  const answers: Answer[] = [];
  let missing = addresses.length;
  for (const [i, address] of addresses.entries()) {
    request(setup, address, command, (reply) => {
      const found = readReport(reply);
      answers[i] =
        typeof found === 'string'
          ? { address, state: 'unknown', why: `${addressText(address)}: ${found}` }
          : { ...found, address };
      if (--missing === 0) done(answers);
    });
  }
}
