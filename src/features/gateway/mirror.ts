import { type FeatureLevel, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { dropUser, keepRules, rulesOf, userNames } from '../../commands/acl/stored-users.ts';
import { FROM_CLUSTER, unusedByGateway } from '../../config/gateway/parameters.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Core } from '../../server/feature.ts';
import type { GroupState } from './protocol.ts';

type Parts = Pick<Core, 'config' | 'access' | 'clients' | 'logger'>;

/** Puts into force on a gateway what its home has told: users, settings and renamed commands. */
export class Mirror {
  readonly #host: Parts;
  readonly #keyspace: Keyspace;
  /** By parameter: the cluster's value that was last put into force. */
  readonly #inForce: Map<string, string> = new Map();
  /** The digest of the users. It is empty until they have come. */
  digest = '';

  constructor(host: Parts, keyspace: Keyspace) {
    this.#host = host;
    this.#keyspace = keyspace;
    // A gateway shares code with a node, which would obey a parameter such as maxmemory.
    for (const name of unusedByGateway(host.config)) host.config.unset(name);
  }

  /** `words` are the body of a `FRAME_USERS`. */
  takeUsers([digest = '', ...words]: readonly string[], isWhole: boolean): void {
    const keyspace = this.#keyspace;
    const told = new Map(isWhole ? userNames(keyspace).map((name) => [name, '']) : []);
    for (let i = 0; i + 1 < words.length; i += 2) told.set(words[i] ?? '', words[i + 1] ?? '');
    for (const [name, rules] of told) {
      if (rules === '') dropUser(keyspace, name);
      else if (rules !== rulesOf(keyspace, name)) keepRules(keyspace, name, rules);
    }
    this.digest = digest;
    this.#host.access.refresh();
  }

  takeState({ level, databases, settings, renamed }: GroupState): void {
    const { config, logger } = this.#host;
    this.#keyspace.level = Math.min(level, NEWEST_LEVEL) as FeatureLevel;
    config.supply('databases', `${databases}`);
    for (const [name, value] of settings) {
      if (!FROM_CLUSTER.includes(name) || config.isChosen(name)) continue;
      if (this.#inForce.get(name) === value) continue;
      this.#inForce.set(name, value);
      const refusal = config.inherit(name, value);
      if (refusal !== null)
        logger.warning(
          `The cluster's ${name} does not hold on this gateway: ${refusal}. Upgrade it`,
        );
    }
    for (const name of renamed) this.#hide(name);
  }

  /** The new names are secrets of the nodes. A gateway that was not given them has no such command. */
  #hide(name: string): void {
    const { config, logger } = this.#host;
    if (config.renames.canonical(name) !== name) return;
    config.renames.set(name, '');
    for (const connection of this.#host.clients.all()) connection.reconfigure();
    logger.notice(
      `${name.toUpperCase()} is disabled, because the nodes have renamed it. To use it here, repeat their rename-command line`,
    );
  }
}
