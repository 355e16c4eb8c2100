import { Connection } from '../../../client/connection.ts';
import { fanOut } from '../../../client/fan-out.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { type PeerHost, peerSetup } from '../../../server/node/peer-setup.ts';
import type { NamedServer } from './placement-rules.ts';

/** Milliseconds for a server's answer. */
const TIMEOUT = 1000;
const MAX_SURVEYED = 256;

export interface HostReport {
  readonly zone: string;
  /** How many it hosts. */
  readonly witnesses: number;
}

/** Asks servers what decides whether they should host a witness. */
export function surveyHosts(
  server: PeerHost,
  hosts: readonly NamedServer[],
  done: (reports: ReadonlyMap<NamedServer, HostReport | ErrorReply>) => void,
): void {
  const call = { command: ['INFO', 'server', 'raft_witness'], timeout: TIMEOUT };
  const ask = (host: NamedServer, answer: (report: HostReport | ErrorReply) => void): void =>
    callByName(server, host, call, (reply) =>
      answer(isError(reply) ? reply : reportIn(String(reply))),
    );
  fanOut(hosts.slice(0, MAX_SURVEYED), ask, done);
}

function reportIn(info: string): HostReport | ErrorReply {
  const count = /^raft_hosted_witnesses:(\d+)/m.exec(info)?.[1];
  if (count === undefined) return new ErrorReply('it is too old');
  return { zone: /^availability_zone:(.*)/m.exec(info)?.[1] ?? '', witnesses: Number(count) };
}

/**
 * Sends the command only if the server has the expected name: a host gets all of this group's data.
 * Calls `done` once: with the reply, or with why there is none as an error.
 */
export function callByName(
  server: PeerHost,
  to: NamedServer,
  { command, timeout }: { readonly command: readonly string[]; readonly timeout: number },
  done: (reply: Reply) => void,
): void {
  const connection = new Connection(peerSetup(server, timeout), to);
  const end = (reply: Reply): void => {
    connection.close();
    done(reply);
  };
  connection.send(['CLUSTER', 'MYID'], (name) => {
    if (name === to.name) connection.send(command, end);
    else
      end(isError(name) ? name : new ErrorReply(`the server there is no longer node ${to.name}`));
  });
}
