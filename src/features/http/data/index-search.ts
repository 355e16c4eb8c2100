import type { MatchPage, MatchView } from '../../../status/api-data-types.ts';
import { type DataRequest, type Dialogue, NIL, numberIn, RequestError } from './dialogue.ts';
import { escaped, utf8, wordsOf } from './escapes.ts';
import type { Excerpt } from './excerpts.ts';
import { fieldsIn } from './key-value.ts';
import type { Words } from './user-connection.ts';

const PAGE_MATCHES = 20;
/** Each of these puts one value between a key and its fields, in this order. */
const EXTRAS: Words = ['WITHSCORES', 'WITHPAYLOADS', 'WITHSORTKEYS'];

/** Reads the matches in the reply of an FT.SEARCH with these options. */
export function matchesIn({ items: [, ...rest] }: Excerpt, options: Words): MatchView[] {
  const extras = EXTRAS.filter((extra) => options.some((word) => word.toUpperCase() === extra));
  const fieldsAt = 1 + extras.length;
  // With NOCONTENT or RETURN 0, the next key stands there instead.
  const hasFields = rest[fieldsAt]?.kind !== 'bulk';
  const width = fieldsAt + (hasFields ? 1 : 0);
  const matches: MatchView[] = [];
  for (let at = 0; at < rest.length; at += width) {
    const match = rest.slice(at, at + width);
    const [key = NIL, score = NIL] = match;
    matches.push({
      key: escaped(key.text),
      isTruncated: key.omitted > 0,
      // EXPLAINSCORE puts the score and its explanation into an array.
      score: extras[0] === 'WITHSCORES' ? escaped((score.items[0] ?? score).text) : null,
      fields: fieldsIn(match[fieldsAt] ?? NIL),
    });
  }
  return matches;
}

function optionsOf(request: DataRequest): Words {
  const options = wordsOf(request.parameters['options'] ?? '');
  if (options === null) throw new RequestError(400, 'The quotes in the options are unbalanced');
  const isLimit = (word: string, i: number): boolean =>
    word.toUpperCase() === 'LIMIT' && /^\d+ \d+$/.test(options.slice(i + 1, i + 3).join(' '));
  if (options.some(isLimit))
    throw new RequestError(400, 'The matches come in pages. Leave LIMIT out, or use the prompt');
  return options;
}

/** Returns a page of FT.SEARCH. The query has no escapes but its own, since its syntax needs backslashes. */
export function* searchIndex(request: DataRequest): Dialogue<MatchPage> {
  const { cursor = '0' } = request.parameters;
  if (!/^\d{1,15}$/.test(cursor)) throw new RequestError(400, `'${cursor}' is no offset`);
  const offset = Number(cursor);
  const options = optionsOf(request);
  const search = [request.bytes('index'), utf8(request.text('query'))];
  // LIMIT goes first, so that an incomplete option cannot take it as its argument.
  const reply = yield* request.one(
    'ft.search',
    ...search,
    'limit',
    `${offset}`,
    `${PAGE_MATCHES}`,
    ...options,
  );
  const total = numberIn(reply.items[0]) ?? 0;
  const items = matchesIn(reply, options);
  const end = offset + items.length;
  return {
    total,
    items,
    previous: offset > 0 ? `${Math.max(0, offset - PAGE_MATCHES)}` : null,
    cursor: items.length > 0 && end < total ? `${end}` : null,
  };
}
