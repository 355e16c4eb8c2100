import { addressText } from '../../base/address.ts';
import { request } from '../../client/connection.ts';
import { ConnectionError, isTransient } from '../../client/errors.ts';
import { fanOut } from '../../client/fan-out.ts';
import type { HostPort } from '../../commands/local.ts';
import { IS_GATEWAY_TEXT } from '../../commands/raft/gateway.ts';
import { parsePeers } from '../../config/formats.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { textIn } from '../../resp/reply-parts.ts';
import type { Core } from '../../server/feature.ts';
import { peerSetup } from '../../server/node/peer-setup.ts';
import type { ClusterMap } from './cluster-map.ts';
import { GATEWAY_RULES } from './leader/permissions.ts';
import { type Directory, readDirectory } from './protocol.ts';

/** Milliseconds that an address gets to answer. */
const ANSWER_TIMEOUT = 2000;

const OTHER_CLUSTER = new ErrorReply(
  'it belongs to another cluster. Correct the addresses in gateway. If the cluster was restored or ' +
    'founded anew, restart the gateway',
);
const OLDER_GROUPS = new ErrorReply(
  'not all groups of its cluster are at feature level 5. Upgrade all nodes to balsa 0.5 or later',
);

/** What an operator can do about an answer. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [
    /^(NOAUTH|WRONGPASS|ERR AUTH)/,
    'Set masteruser and masterauth to a user of the cluster and its password',
  ],
  [/^NOPERM .* to run the/, `Give that user ${GATEWAY_RULES}`],
  [
    /^ERR unknown command/,
    'It is no node of balsa 0.5 or later. Upgrade the cluster, or correct the address',
  ],
  [/^NOCLUSTER/, 'Form the cluster first'],
  [/ECONNREFUSED/, 'Start that node, or correct the address'],
  [
    /^(connection closed|invalid reply|.*(ECONNRESET|SSL|TLS|certificate))/,
    'Check tls-cluster and the certificates',
  ],
];

/** Why an address has not helped. */
export interface Failure {
  readonly text: string;
  /** `silent`: nobody has answered. `lasting`: asking again will not help. */
  readonly kind: 'silent' | 'passing' | 'lasting';
}

/** Finds the cluster, at the start and whenever a group's leader is at none of the known addresses. */
export class Discovery {
  readonly #host: Pick<Core, 'world' | 'settings' | 'touch'>;
  readonly #map: ClusterMap;
  readonly #isLinked: (group: string) => boolean;

  constructor(
    host: Pick<Core, 'world' | 'settings' | 'touch'>,
    map: ClusterMap,
    isLinked: (group: string) => boolean,
  ) {
    this.#host = host;
    this.#map = map;
    this.#isLinked = isLinked;
  }

  /** Asks the configured and the known addresses, and gives their directories to the map. */
  search(done: (failures: Failure[]) => void): void {
    const all = [...(parsePeers(this.#host.settings.gateway) ?? []), ...this.#map.allAddresses];
    const addresses = [...new Map(all.map((address) => [addressText(address), address])).values()];
    const isFirst = this.#map.routes === null;
    const ask = (address: HostPort, answer: (result: Directory | ErrorReply) => void): void => {
      request(
        peerSetup(this.#host, ANSWER_TIMEOUT),
        address,
        ['RAFT.GATEWAY', 'HELLO'],
        (reply) => {
          const result = isError(reply) ? reply : readDirectory(textIn(reply));
          // Later on, an address that is silent must not delay what the others have said.
          answer(isFirst ? result : this.#takeIn(result));
        },
      );
    };
    fanOut(addresses, ask, (results) => {
      const failures = [...results].flatMap(([address, given]) => {
        const result = isFirst ? this.#takeIn(withoutOlderGroups(given)) : given;
        return isError(result) ? failureOf(address, result) : [];
      });
      done(failures);
    });
  }

  #takeIn(result: Directory | ErrorReply): Directory | ErrorReply {
    if (isError(result)) return result;
    if (!this.#map.isOfCluster(result)) return OTHER_CLUSTER;
    // When all leaders are heard again, the late answer of a member that lags must not undo what they told.
    const { groups } = this.#map;
    if (groups.length === 0 || !groups.every(this.#isLinked)) this.#map.found(result);
    return result;
  }
}

function withoutOlderGroups(result: Directory | ErrorReply): Directory | ErrorReply {
  return !isError(result) && result.hasOlderGroups ? OLDER_GROUPS : result;
}

function failureOf(address: HostPort, error: ErrorReply): Failure {
  const remedy = REMEDIES.find(([pattern]) => pattern.test(error.text))?.[1];
  // A server that does not know a command quotes its arguments, which say nothing here.
  const reason = error.text.startsWith(IS_GATEWAY_TEXT)
    ? 'it is a gateway. Give the addresses of nodes'
    : error.text.replace(/, with args .*|\.$/s, '');
  const text = `${addressText(address)}: ${reason}${remedy === undefined ? '' : `. ${remedy}`}`;
  if (error instanceof ConnectionError) return { text, kind: 'silent' };
  return { text, kind: isTransient(error) ? 'passing' : 'lasting' };
}

export function isOfOtherCluster({ text }: Failure): boolean {
  return text.includes(OTHER_CLUSTER.text);
}
