/** CONFIG concerns the cluster, but a leader's ports, files and logins would mislead a gateway's client. */
import type { LocalContext } from '../../../commands/command.ts';
import { type Config, type NameAndValue, setFailed } from '../../../config/config.ts';
import { isOwnOfGateway, isUsedByGateway } from '../../../config/gateway/parameters.ts';
import { type ErrorReply, isError, MapReply, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import { PASSWORD_HINT } from '../../../server/standalone/config-set.ts';

const RUNNING = { initialized: true };
const OF_GATEWAY = 'it belongs to this gateway. Send it after CLIENT CAPA balsa';
const OF_NODES = 'it has no effect on a gateway. Send it without CLIENT CAPA balsa, or to a node';

/** Puts the gateway's own values into a leader's reply to CONFIG GET. */
export function withOwnParameters({ node, session }: LocalContext, reply: Reply): Reply {
  if (isError(reply)) return reply;
  // In RESP2 the names and values come in turns.
  const words = (reply instanceof MapReply ? reply.pairs.flat() : listIn(reply)).map(textIn);
  const pairs: (readonly [string, string])[] = [];
  for (let i = 0; i < words.length; i += 2) {
    const [name = '', value = ''] = words.slice(i, i + 2);
    const own = isOwnOfGateway(name) ? node.configGet(session, [name]) : [];
    pairs.push(own[0] ?? [name, value]);
  }
  return new MapReply(pairs);
}

/** Returns the words of a CONFIG SET for the leader. Tools write back what CONFIG GET gave them. */
export function withoutOwnParameters(
  { node, session }: LocalContext,
  config: Config,
  words: readonly string[],
): string[] | ErrorReply {
  const kept = words.slice(0, 2);
  for (let i = 2; i < words.length; i += 2) {
    const pair = words.slice(i, i + 2);
    const [name = '', value] = pair;
    const [own] = isOwnOfGateway(name) ? node.configGet(session, [name]) : [];
    if (own === undefined || value === undefined) kept.push(...pair);
    else if (own[1] !== value) return ownRefusal(config, name, value);
  }
  return kept;
}

/** The remedy is named only if it would help. */
function ownRefusal(config: Config, name: string, value: string): ErrorReply {
  const changes = config.preview([[name, value]], RUNNING);
  if (isError(changes)) return changes;
  return setFailed(name, OF_GATEWAY + (/^requirepass$/i.test(name) ? PASSWORD_HINT : ''));
}

/** Runs a CONFIG SET for the gateway itself. */
export function setOnGateway(config: Config, pairs: readonly NameAndValue[]): ErrorReply | null {
  const changes = config.preview(pairs, RUNNING);
  if (isError(changes)) return changes;
  const unused = changes.find(
    ([name, text]) => !isUsedByGateway(name) && config.get([name])[0]?.[1] !== text,
  );
  return unused === undefined ? config.set(pairs, RUNNING) : setFailed(unused[0], OF_NODES);
}
