import type { LocalCommand } from '../../../commands/command.ts';
import { raftGateway } from '../../../commands/raft/gateway.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import type { Session } from '../../../server/session/session.ts';
import type { Done } from '../../sharding/host.ts';
import type { GroupSessions } from '../../sharding/keyspace/group-session.ts';
import type { ClusterMap } from '../cluster-map.ts';

/** Has a leader run a local command. It waits, and survives a failover, like any proxied command. */
export class Relay {
  readonly #sessions: GroupSessions;
  readonly #map: ClusterMap;

  constructor(sessions: GroupSessions, map: ClusterMap) {
    this.#sessions = sessions;
    this.#map = map;
  }

  /** Runs a client's command at the home, as that client's user. */
  forClient(session: Session, command: LocalCommand, words: readonly string[], done: Done): void {
    const { user, db, protocol } = session;
    const client = { session, user, db, protocol, observation: 0 };
    this.#sessions.send(
      { command, body: encodeCommand(words), client, group: this.#map.home },
      done,
    );
  }

  /** Sends a subcommand of RAFT.GATEWAY. It waits out outages as the client does, if there is one. */
  request(group: string, words: readonly string[], session: Session | null, done: Done): void {
    const client = session && { session, user: '', db: 0, protocol: 2 as const, observation: 0 };
    const body = encodeCommand([raftGateway.name, ...words]);
    this.#sessions.send({ command: raftGateway, body, client, group }, done);
  }
}
