import type { Replica } from '../../replica/replica.ts';
import type { AdmissionStatus } from '../../status/types.ts';
import type { StatusSource } from './source.ts';

/** Conditions that every move, election or start goes through. Each has a text while it holds. */
type Transient = 'users' | 'scripts' | 'move' | `group ${string}`;

/** They are reported once they have lasted so many ms: by default, commands are held that long. */
const LASTING_MS = 3000;

/** Reads why this node turns commands away, from the same sources as the gates and the router. */
export class Admission {
  readonly #source: StatusSource;
  #seen: Map<Transient, { readonly text: string; readonly since: number }> = new Map();

  constructor(source: StatusSource) {
    this.#source = source;
    source.events.memberTick.add(() => this.#poll());
  }

  read(): AdmissionStatus {
    const source = this.#source;
    const { facts, settings, dispatcher } = source;
    this.#poll();
    const lasting = new Map(
      [...this.#seen].filter(([, { since }]) => source.now() - since >= LASTING_MS),
    );
    return {
      unmetMinReplicas: facts.lacksReplicas ? settings.minReplicasToWrite : null,
      pause: dispatcher.pause.status,
      scriptRefusal: lasting.get('scripts')?.text ?? null,
      awaitsUsers: lasting.has('users'),
      stuckMoveTo: lasting.get('move')?.text.split(' ')[0] ?? null,
      unreachableGroups: [...lasting].flatMap(([key, { text }]) =>
        key.startsWith('group ') ? [text] : [],
      ),
    };
  }

  #poll(): void {
    const { replica, state } = this.#source.node;
    const before = this.#seen;
    this.#seen = new Map();
    if (replica === null || state !== 'up') return;
    for (const [key, text] of this.#transients(replica)) {
      const known = before.get(key);
      this.#seen.set(key, known?.text === text ? known : { text, since: this.#source.now() });
    }
  }

  *#transients({ keyspace, isLeader }: Replica): Iterable<readonly [Transient, string]> {
    const { facts, services } = this.#source;
    const groups = services.sharding;
    const scripts = facts.scriptPolicy.refusal(true);
    if (scripts !== null) yield ['scripts', scripts.text];
    const { slots } = keyspace;
    if (slots === null || groups === undefined) return;
    if (groups.definitions.keepsOut(keyspace, slots)) yield ['users', ''];
    if (!isLeader) return;
    const { departure } = slots.state;
    // With the slot, so that a series of quick hand-overs is not taken for a long one.
    if (departure) yield ['move', `${departure.target} ${departure.slots[0]?.first}`];
    for (const { id, status } of slots.state.groups)
      if (status === 'active' && groups.isUnreachable(id)) yield [`group ${id}`, id];
  }
}
