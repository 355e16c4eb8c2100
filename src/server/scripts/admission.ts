import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { NO_REPLICAS } from '../../commands/policy/stored.ts';
import { deniesOom, type Invocation, onlyReads, partsOf } from '../../commands/scripting/calls.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { DISK_LOW } from '../../replica/space/verdict.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError } from '../../resp/reply.ts';
import { MEMORY_FULL } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import { needsReplicas } from '../policy/min-replicas.ts';

/** Once the node itself is full, scripts may add this part of its heap or disk reserve. */
const GRACE_PART = 1 / 64;

interface Parts extends Pick<Shared, 'world' | 'settings' | 'node'> {
  readonly facts: { readonly growthRefusal: ErrorReply | null; readonly lacksReplicas: boolean };
}

/** Decides which scripts and transactions are refused as a whole while memory or replicas are short. */
export class ScriptAdmission {
  readonly #host: Parts;
  /** The size of the dataset when the node became full; null while it is not. */
  #fullAt: number | null = null;

  constructor(host: Parts) {
    this.#host = host;
  }

  refusal(keyspace: Keyspace, whole: Invocation): ErrorReply | null {
    if (this.#host.facts.lacksReplicas && needsReplicas(keyspace, whole)) {
      return whole.command.refused?.(NO_REPLICAS) ?? NO_REPLICAS;
    }
    const error = this.#host.facts.growthRefusal;
    this.#fullAt =
      error === MEMORY_FULL || error === DISK_LOW ? (this.#fullAt ?? keyspace.bytes) : null;
    if (error === null) return null;
    const { command, request } = whole;
    if (command.flags.includes('denyoom')) return error;
    const isRefused =
      keyspace.level === FIRST_LEVEL
        ? command.deniesOom?.(request) === true
        : deniesOom(keyspace, whole) || this.#endangersNode(keyspace, whole, error);
    return isRefused ? (command.refused?.(error) ?? error) : null;
  }

  /** A script that changes nothing needs no disk space, but Redis's other refusals hold for it too. */
  refusesTrial(keyspace: Keyspace, whole: Invocation): boolean {
    const { lacksReplicas, growthRefusal } = this.#host.facts;
    if (lacksReplicas && needsReplicas(keyspace, whole)) return true;
    return growthRefusal !== null && growthRefusal !== DISK_LOW && deniesOom(keyspace, whole);
  }

  /** In MULTI a script that declares writes is refused at once, like any command that needs memory. */
  cannotQueue(command: DataCommand | LocalCommand, args: Args): ErrorReply | null {
    if (command.kind !== 'write' || command.runsOthers !== true) return null;
    const { node, facts } = this.#host;
    const { growthRefusal } = facts;
    if (node.replica?.isLeader !== true || growthRefusal === null || growthRefusal === DISK_LOW)
      return null;
    const request = command.parse(args);
    return isError(request) ? null : this.refusal(node.replica.keyspace, { command, request });
  }

  /** A script that deletes first may add without limit, which must not exhaust the heap or the disk. */
  #endangersNode(keyspace: Keyspace, whole: Invocation, error: ErrorReply): boolean {
    const { world, settings } = this.#host;
    const room = error === DISK_LOW ? settings.raftDiskReserve : world.process.limits.heap;
    const grace = room * GRACE_PART;
    if (this.#fullAt === null || keyspace.bytes <= this.#fullAt + grace) return false;
    return partsOf(whole).some(
      ({ command, request }) =>
        command.runsOthers === true && !onlyReads(keyspace, command, request),
    );
  }
}
