import { JsonDocument } from '../../keyspace/json/document.ts';
import { MAX_PAGE_CHARS } from '../../keyspace/json/paged-text.ts';
import type { Call } from '../command.ts';
import { deleteLeftovers } from '../feed/key-effects.ts';

/**
 * What a JSON write sends to replicas. The JSON modules of Redis and Valkey differ in details, so a command
 * that is not portable sends its result. A small edit of a large document is always repeated, to cost little.
 */
export function documentEffect(
  call: Call,
  isPortable: boolean,
  repeat: () => void = () => call.repeat(),
): void {
  deleteLeftovers(call);
  if (!call.run()) return;
  const isRepeated = call.keys.some((key) => {
    const value = call.db.peek(key);
    return (
      value instanceof JsonDocument &&
      (isPortable || value.length > MAX_PAGE_CHARS + 2 * call.words().totalSize())
    );
  });
  if (isRepeated) repeat();
  else call.sendResults();
}
