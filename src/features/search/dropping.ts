/** Drops an index with more documents than one entry may delete. */

import {
  dropBatch,
  dropCheck,
  ftDropIndex,
  KEEP_DOCUMENTS,
} from '../../commands/search/definition-commands.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { listIn, textIn } from '../../resp/reply-parts.ts';
import { sortPropertyText } from '../../search/errors.ts';
import { UNRESTRICTED } from '../../search/request.ts';
import type { Identity } from '../../server/session/own-session.ts';
import { type Flow, listInResp2 } from './flow.ts';

/** Documents that one entry deletes. */
export const BATCH_KEYS = 500;

/** `words` are the arguments of FT.DROPINDEX. The index goes last, so an interrupted flow can be repeated. */
export function* dropInBatches(client: Identity, words: readonly string[]): Flow {
  const checked = yield [client, [dropCheck.name, ...words]];
  if (isError(checked)) return checked;
  const [name = '', type = '', ...prefixes] = listIn(checked).map(textIn);
  const node: Identity = { ...client, isNode: true, protocol: 2 };
  let deleted = 0;
  const outcome = (reply: Reply): Reply =>
    isError(reply) && deleted > 0
      ? new ErrorReply(
          `TIMEOUT FT.DROPINDEX has stopped after deleting ${deleted} documents (${reply.text}). Repeat it`,
        )
      : reply;
  for (let count = BATCH_KEYS; count === BATCH_KEYS && prefixes.length > 0; ) {
    const page = yield* nextPage(node, name);
    if (isError(page)) return outcome(page);
    // The permissions were checked for these prefixes, and another index may have taken the name since.
    const keys = listInResp2(page)
      .slice(1)
      .map(textIn)
      .filter((key) => prefixes.some((prefix) => key.startsWith(prefix)));
    count = keys.length;
    const reply =
      count === 0 ? 0 : yield [node, [dropBatch.name, ...keys.flatMap((key) => [key, type])]];
    if (isError(reply)) return outcome(reply);
    deleted += Number(reply);
  }
  return outcome(yield* withOption(client, [ftDropIndex.name, name], KEEP_DOCUMENTS));
}

function* nextPage(node: Identity, index: string): Flow {
  const search = ['ft.search', index, '*', 'NOCONTENT', 'LIMIT', '0', `${BATCH_KEYS}`];
  // By key, a page costs little however many documents are left. Feature level 3 has no other order.
  const page = yield* withOption(node, [...search, 'SORTBY', '__key'], UNRESTRICTED);
  return isError(page) && page.text.includes(sortPropertyText('__key'))
    ? yield [node, search]
    : page;
}

/** Groups below feature level 5 do not know the option, and do not need it. */
function* withOption(sender: Identity, words: readonly string[], option: string): Flow {
  const reply = yield [sender, [...words, option]];
  return isError(reply) && reply.text.includes(option) ? yield [sender, words] : reply;
}
