import { excerpt, JsonError } from '../keyspace/json/error.ts';
import { ErrorReply } from '../resp/reply.ts';

/** Ends the reading of a command or query. Its message is the reply; like Redis's, most have no code. */
class SearchError extends Error {
  override readonly name = 'SearchError';
}

export function refuse(text: string): never {
  throw new SearchError(text);
}

export function unsupported(feature: string): never {
  return refuse(`ERR ${feature} is not supported. See docs/search.md`);
}

export { excerpt };

export function replying<T>(work: () => T): T | ErrorReply {
  try {
    return work();
  } catch (error) {
    if (error instanceof SearchError || error instanceof JsonError)
      return new ErrorReply(error.message);
    throw error;
  }
}

// Applications match these texts.
export const UNKNOWN_INDEX = 'Unknown index name';
export const INDEX_EXISTS = 'Index already exists';

export function noSuchIndex(name: string): string {
  return `${excerpt(name)}: no such index`;
}

/**
 * How an error names a property that SORTBY cannot use. By this FT.DROPINDEX learns that it cannot
 * sort by key. Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export function sortPropertyText(name: string): string {
  return `\`${excerpt(name)}\``;
}
