import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { type LogIndex, NO_INDEX, NO_NODE, NO_TERM, type Term } from '../../base/ids.ts';
import {
  formatRenames,
  type PolicyName,
  setPolicy,
  storedPolicy,
} from '../../commands/policy/stored.ts';
import { isAllowedInScript } from '../../commands/scripting/local-commands.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import { lacksReplicas } from './min-replicas.ts';

const NEEDS_LEVEL_2 = new ErrorReply(
  'ERR scripts are disabled: rename-command needs feature level 2 to apply to them. Upgrade all nodes',
);
const DIFFERENT_NAMES = new ErrorReply(
  "TRYAGAIN this node's rename-command lines do not apply to scripts yet. Use the same on all nodes",
);

type Parts = Pick<Shared, 'config' | 'settings' | 'table' | 'events' | 'node' | 'services'>;

/** Every node runs a script, so the leader logs its settings that restrict scripts. */
export class ScriptPolicy {
  readonly #host: Parts;
  /** Only of commands that scripts can call: the secret name of CONFIG stays out of the log. */
  readonly #renames: string;
  /** The values as of this leader's last entry, which may not be applied yet. */
  readonly #logged: Map<PolicyName, string> = new Map();
  #term: Term = NO_TERM;
  #index: LogIndex = NO_INDEX;

  constructor(host: Parts) {
    this.#host = host;
    host.events.memberTick.add((replica) => this.publish(replica));
    this.#renames = formatRenames(
      host.config.renames.list().filter(([canonical]) => {
        const command = host.table.get(canonical);
        if (command?.kind !== 'container')
          return command !== undefined && isAllowedInScript(command);
        return command.subcommands.some(
          (sub) => !sub.name.endsWith('|help') && isAllowedInScript(sub),
        );
      }),
    );
  }

  /** On the leader, appends what has changed. Returns the entry that a read-only script must wait for. */
  publish(replica: Replica): LogIndex {
    if (!mayAppend(replica)) return NO_INDEX;
    if (this.#term !== replica.raft.term) {
      this.#term = replica.raft.term;
      this.#index = NO_INDEX;
      this.#logged.clear();
    }
    this.#log(replica, 'renames', this.#renames);
    this.#log(replica, 'no-replicas', lacksReplicas(this.#host) ? 'yes' : '');
    return this.#index;
  }

  #log(replica: Replica, name: PolicyName, value: string): void {
    const logged = this.#logged.get(name) ?? storedPolicy(replica.keyspace, name);
    this.#logged.set(name, value);
    if (logged === value) return;
    this.#index = replica.appender.own(Args.of([setPolicy.name, name, value]));
    replica.touch();
  }

  /**
   * Why this node's client may not start a script: it could call a command that this node hides. `canWait`:
   * without a leader the script would be held, and checked again.
   */
  refusal(canWait: boolean): ErrorReply | null {
    const { replica } = this.#host.node;
    if (this.#renames === '' || replica === null || mayAppend(replica)) return null;
    if (storedPolicy(replica.keyspace, 'renames') === this.#renames) return null;
    if (canWait && (replica.isLeader ? !replica.servesReads : replica.leader === NO_NODE))
      return null;
    return replica.keyspace.level === FIRST_LEVEL ? NEEDS_LEVEL_2 : DIFFERENT_NAMES;
  }
}

function mayAppend({ servesReads, raft, space, keyspace }: Replica): boolean {
  return (
    servesReads && raft.acceptsProposals && space.refusal === null && keyspace.level !== FIRST_LEVEL
  );
}
