import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { Postponed } from '../../commands/local.ts';
import { setSettings } from '../../commands/policy/settings.ts';
import { sharesMainPort } from '../../config/address.ts';
import { type NameAndValue, setFailed } from '../../config/config.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { LOADING } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import type { SharedSettings } from '../policy/shared-settings.ts';
import type { Session } from '../session/session.ts';
import type { AllNodes } from './all-nodes.ts';
import { fixedParameters, isOfOneNode } from './parameters.ts';

/** In ms: how long, and how often, a node that has just started looks for the cluster's feature level. */
const LEVEL_TIMEOUT = 2000;
const LEVEL_POLL = 20;

const NEEDS_LEVEL_3 = new ErrorReply(
  'ERR CONFIG SET for all nodes needs feature level 3. Upgrade all nodes, and check ' +
    "raft.max-feature-level. Until then, send it to each node's main port",
);
const FIXED = 'it is fixed on the standalone port: every write goes to the Raft log';
const OF_ONE_NODE =
  "it belongs to one node. Send it to each node's main port, or after CLIENT CAPA balsa";
export const PASSWORD_HINT =
  ', or set the password for all nodes: ACL SETUSER default resetpass >password';

type Parts = Pick<Shared, 'world' | 'config' | 'settings' | 'node' | 'own' | 'now'>;

/** CONFIG SET on the standalone port: it changes all nodes through the log, or is refused. */
export class ConfigSet {
  readonly #host: Parts;
  readonly #nodes: AllNodes;
  readonly #shared: SharedSettings;

  constructor(host: Parts, nodes: AllNodes, shared: SharedSettings) {
    this.#host = host;
    this.#nodes = nodes;
    this.#shared = shared;
  }

  run(given: readonly NameAndValue[], client?: Session): ErrorReply | Postponed | null {
    const { config, settings, node } = this.#host;
    const fixed = fixedParameters(settings);
    const state = { initialized: node.state !== 'uninitialized' };
    // Tools write back what CONFIG GET gave them.
    const pairs = given.filter(
      ([name, text]) => fixed.get(name.toLowerCase()) !== text.toLowerCase(),
    );
    const changes = config.preview(pairs, state);
    if (changes instanceof ErrorReply) return changes;
    const refusal = changes.map((change) => this.#refusal(change, fixed)).find(Boolean);
    if (refusal) return refusal;
    const shared = changes.filter(([name]) => !isOfOneNode(name));
    if (shared.length === 0 || !state.initialized) return config.set(pairs, state);
    const own = changes.filter(([name]) => isOfOneNode(name));
    const deadline = this.#host.now() + LEVEL_TIMEOUT;
    return new Postponed((done) =>
      this.#store(shared, deadline, client, (reply) => {
        // A server that is alone must stay configurable when its log takes no entry, as on a full disk.
        if (isError(reply)) done(this.#nodes.isAlone ? (config.set(pairs, state) ?? OK) : reply);
        else {
          const lags = (node.replica?.applied ?? 0) < Number(reply);
          const outcome = config.set(lags ? changes : own, state) ?? OK;
          this.#shared.afterRecords(shared, () => done(outcome));
        }
      }),
    );
  }

  #refusal([name, text]: NameAndValue, fixed: ReadonlyMap<string, string>): ErrorReply | null {
    const { config, settings } = this.#host;
    if (fixed.has(name)) return setFailed(name, FIXED);
    // Operators need the others on a shared port, but a password must not depend on the node that is reached.
    const isAllowed = sharesMainPort(settings) && name !== 'requirepass';
    if (!isOfOneNode(name) || isAllowed || this.#nodes.isAlone) return null;
    if (config.get([name])[0]?.[1] === text) return null;
    return setFailed(name, OF_ONE_NODE + (name === 'requirepass' ? PASSWORD_HINT : ''));
  }

  #store(
    changes: readonly NameAndValue[],
    deadline: number,
    client: Session | undefined,
    done: (reply: Reply) => void,
  ): void {
    const { node, world } = this.#host;
    if ((node.replica?.keyspace.level ?? 0) > SECOND_LEVEL)
      this.#host.own.run([setSettings.name, ...changes.flat()], done, { principal: client });
    else if (this.#host.now() < deadline)
      world.timers.after(LEVEL_POLL, () => this.#store(changes, deadline, client, done));
    else done(node.replica === null || node.isLevelBehind ? LOADING : NEEDS_LEVEL_3);
  }
}
