import type {
  ClientFacts,
  ClusterFacts,
  LocalSession,
  LocalSubscriptions,
  Postponed,
} from '../../commands/local.ts';
import type { NameAndValue } from '../../config/config.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { infoText } from '../local/info.ts';
import { LocalView, type ViewHost, type Waits } from '../local/view.ts';
import type { Session } from '../session/session.ts';
import { standaloneRole } from '../status/role-status.ts';
import type { ConfigSet } from './config-set.ts';
import { standaloneSections } from './info.ts';
import type { LeaderEffects } from './leader-effects.ts';
import { fixedParameters } from './parameters.ts';

const OF_NODES: ReadonlySet<string> = new Set(['raft.slots', 'raft.peer', 'raft.gateway']);

type ConfigSetter = Pick<ConfigSet, 'run'>;

/** This node as clients of the standalone port see it: a master, and the only server. */
export class StandaloneView extends LocalView {
  readonly #server: ViewHost;
  readonly #configSet: ConfigSetter;
  readonly #effects: LeaderEffects;

  constructor(server: ViewHost, configSet: ConfigSetter, effects: LeaderEffects, copies?: Waits) {
    super(server, server.admin, copies);
    this.#configSet = configSet;
    this.#effects = effects;
    this.#server = server;
  }

  override get mode(): 'standalone' {
    return 'standalone';
  }

  override get role(): 'leader' {
    return 'leader';
  }

  override get subscriptions(): LocalSubscriptions {
    return this.#server.pubsub.inCluster;
  }

  override followers(): [] {
    return [];
  }

  override get sourceLinkState(): string {
    if (this.#server.node.replica?.isLeader === true) return super.sourceLinkState;
    const { master } = standaloneRole(this.#server);
    return master?.isSyncing === true ? 'sync' : master?.isUp === true ? 'connected' : 'connect';
  }

  override cluster(isSecure: boolean): ClusterFacts {
    const facts = super.cluster(isSecure);
    return { ...facts, nodes: facts.nodes.filter(({ myself }) => myself) };
  }

  override info(sections: readonly string[]): string {
    return infoText(this.#server, sections, standaloneSections(this.#effects.tracked));
  }

  /** Without the connections over which other groups call this node: CLIENT KILL must not cut its own way. */
  override clients(id?: number): readonly ClientFacts[] {
    const all = super.clients(id);
    return id === undefined ? all.filter(({ lastCommand }) => !OF_NODES.has(lastCommand)) : all;
  }

  override killClient(id: number, self: LocalSession): boolean {
    this.#effects.interrupts(id);
    return super.killClient(id, self);
  }

  override unblockClient(id: number, how: 'timeout' | 'error'): boolean {
    this.#effects.interrupts(id);
    return super.unblockClient(id, how);
  }

  override configSet(
    pairs: readonly NameAndValue[],
    session?: Session,
  ): ErrorReply | Postponed | null {
    return this.#configSet.run(pairs, session);
  }

  override configGet(session: Session, patterns: readonly string[]): NameAndValue[] {
    const fixed = fixedParameters(this.#server.settings);
    return super
      .configGet(session, patterns)
      .map(([name, value]) => [name, fixed.get(name.toLowerCase()) ?? value]);
  }
}
