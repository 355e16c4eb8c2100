import { addressText } from '../../base/address.ts';
import type { NodeId } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Shared } from '../node/shared.ts';
import type { PeerQuestions } from './peer-questions.ts';
import { ZONE_QUESTION } from './questions.ts';

/** Milliseconds between two questions to a witness, whose zone CONFIG SET can change. */
const INTERVAL_MS = 5000;

interface Known {
  zone: string;
  askAt: number;
}

/** Learns the zones of the group's witnesses. A node that has no zone itself asks nobody. */
export class WitnessZones {
  readonly #server: Pick<Shared, 'settings' | 'events' | 'node'>;
  readonly #peers: PeerQuestions;
  readonly #known: Map<NodeId, Known> = new Map();

  constructor(server: Pick<Shared, 'settings' | 'events' | 'node'>, peers: PeerQuestions) {
    this.#server = server;
    this.#peers = peers;
    server.events.memberTick.add((replica) => {
      if (server.settings.availabilityZone !== '') this.#poll(replica);
    });
  }

  /** By address. */
  read(): Record<string, string> {
    const pairs = [...this.#known].flatMap(([id, { zone }]) => {
      const member = this.#server.node.member?.member(id);
      return member === undefined || zone === '' ? [] : [[addressText(member), zone]];
    });
    return Object.fromEntries(pairs);
  }

  #poll({ raft, peers, now }: Replica): void {
    for (const id of this.#known.keys()) if (!raft.isWitness(id)) this.#known.delete(id);
    for (const { id, connected } of peers.all()) {
      if (!connected || !raft.isWitness(id)) continue;
      const known = this.#known.get(id) ?? { zone: '', askAt: now };
      if (now < known.askAt) continue;
      known.askAt = now + INTERVAL_MS;
      this.#known.set(id, known);
      this.#peers.ask(id, ZONE_QUESTION, INTERVAL_MS, (answer) => {
        if (answer.status === 200) known.zone = String(answer.value);
      });
    }
  }
}
