/** CONFIG concerns the cluster, but a leader's ports, files and logins would mislead a gateway's client. */
import type { LocalContext } from '../../../commands/command.ts';
import { setFailed } from '../../../config/config.ts';
import { isOwnOfGateway } from '../../../config/gateway/parameters.ts';
import { type ErrorReply, isError, MapReply, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';

const OF_GATEWAY = 'it belongs to this gateway. Send it after CLIENT CAPA balsa';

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
  words: readonly string[],
): string[] | ErrorReply {
  const kept = words.slice(0, 2);
  for (let i = 2; i < words.length; i += 2) {
    const pair = words.slice(i, i + 2);
    const [name = '', value] = pair;
    const [own] = isOwnOfGateway(name) ? node.configGet(session, [name]) : [];
    if (own === undefined || value === undefined) kept.push(...pair);
    else if (own[1] !== value) return setFailed(name, OF_GATEWAY);
  }
  return kept;
}
