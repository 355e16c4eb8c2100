import { HashValue } from '../hash/value.ts';
import { ListValue } from '../list/value.ts';
import { SetValue } from '../set/value.ts';
import { SortedSet } from '../sorted-set/sorted-set.ts';
import { compareIds } from '../stream/id.ts';
import { Stream } from '../stream/stream.ts';
import { RawString } from '../string/raw-string.ts';
import { replyOf } from '../string/value.ts';
import type { Value } from '../value.ts';
import type { BuildContext } from './build.ts';
import { extendStream } from './build-stream.ts';
import type { RdbHash, RdbStream, RdbValue } from './rdb-value.ts';

/**
 * Adds the next part of a large value to what was built of the earlier ones. Returns false, with
 * nothing changed, if it does not continue that value.
 */
export function extendValue(value: Value, part: RdbValue, context: BuildContext): boolean {
  const { limits } = context;
  if (part.type === 'string' && value instanceof RawString) {
    value.append(replyOf(part.value));
  } else if (part.type === 'list' && value instanceof ListValue) {
    value.push('tail', part.elements);
  } else if (part.type === 'set' && value instanceof SetValue) {
    for (const member of part.members) value.add(member, false, limits);
  } else if (part.type === 'zset' && value instanceof SortedSet) {
    part.members.forEach((member, i) => {
      value.set(member, part.scores[i] as number, limits);
    });
  } else if (part.type === 'hash' && value instanceof HashValue) {
    extendHash(value, part, context);
  } else if (part.type === 'stream' && value instanceof Stream && follows(value, part)) {
    extendStream(value, part);
  } else return false;
  return true;
}

function extendHash(hash: HashValue, { pairs, deadlines }: RdbHash, context: BuildContext): void {
  hash.setAll(pairs, context.limits);
  deadlines?.forEach((deadline, i) => {
    const field = pairs[2 * i] as string;
    if (deadline > context.now) hash.setDeadline(field, deadline);
    else if (deadline !== 0) hash.delete(field);
  });
}

function follows(stream: Stream, { nodes: [next] }: RdbStream): boolean {
  if (stream.groups.length > 0 || next === undefined) return false;
  return compareIds(stream.entries.last, next.first) < 0;
}
