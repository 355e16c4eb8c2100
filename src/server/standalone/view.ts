import type { ClusterFacts } from '../../commands/local.ts';
import type { NameAndValue } from '../../config/config.ts';
import { infoText } from '../local/info.ts';
import { LocalView, type ViewHost } from '../local/view.ts';
import type { Session } from '../session/session.ts';
import { standaloneRole } from '../status/role-status.ts';
import { standaloneSections } from './info.ts';
import { fixedParameters } from './parameters.ts';

/** This node as clients of the standalone port see it: a master, and the only server. */
export class StandaloneView extends LocalView {
  readonly #server: ViewHost;

  constructor(server: ViewHost) {
    super(server, server.admin);
    this.#server = server;
  }

  override get mode(): 'standalone' {
    return 'standalone';
  }

  override get role(): 'leader' {
    return 'leader';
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
    return infoText(this.#server, sections, standaloneSections);
  }

  override configGet(session: Session, patterns: readonly string[]): NameAndValue[] {
    const fixed = fixedParameters(this.#server.settings);
    return super
      .configGet(session, patterns)
      .map(([name, value]) => [name, fixed.get(name.toLowerCase()) ?? value]);
  }
}
