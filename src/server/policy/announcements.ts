import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { NO_NODE } from '../../base/ids.ts';
import type { HostPort } from '../../commands/local.ts';
import { type PolicyName, setPolicy, storedPolicy } from '../../commands/policy/stored.ts';
import type { Settings } from '../../config/settings.ts';
import type { Shared } from '../node/shared.ts';

const RETRY_DELAY = 1000;

/** A member at its `replica-announce-ip` and `replica-announce-port`, as far as it has set them. */
export function announced<T extends HostPort & { readonly id: number }>(
  { node: { replica }, settings }: Pick<Shared, 'node' | 'settings'>,
  member: T,
): T {
  if (replica === null) return member;
  const text =
    member.id === replica.self
      ? announcement(settings)
      : storedPolicy(replica.keyspace, `announce:${member.id}`);
  const [host, port] = text.split(' ');
  return { ...member, host: host || member.host, port: Number(port) || member.port };
}

function announcement({ replicaAnnounceIp: host, replicaAnnouncePort: port }: Settings): string {
  return host === '' && port === 0 ? '' : `${host} ${port}`;
}

/** Replicates this node's announced address, so that the others know it even while this node is down. */
export class Announcer {
  readonly #host: Shared;
  #nextAt: number = Number.NEGATIVE_INFINITY;

  constructor(host: Shared) {
    this.#host = host;
    host.events.memberTick.add(() => this.#check());
  }

  #check(): void {
    const { node, settings } = this.#host;
    const { replica } = node;
    if (replica === null || replica.leader === NO_NODE || replica.snapshots.isLoading) return;
    if (replica.keyspace.level === FIRST_LEVEL || this.#host.now() < this.#nextAt) return;
    const name: PolicyName = `announce:${replica.self}`;
    const wanted = announcement(settings);
    if (wanted === storedPolicy(replica.keyspace, name)) return;
    this.#nextAt = Number.POSITIVE_INFINITY;
    this.#host.own.run([setPolicy.name, name, wanted], () => {
      this.#nextAt = this.#host.now() + RETRY_DELAY;
    });
  }
}
