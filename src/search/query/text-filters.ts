/** Recognizes the parts of a query that are only words, and those that repeat another. */

import type { Filter, TextFilter } from './syntax.ts';

export function isOnlyText(filter: Filter): boolean {
  if (filter.kind !== 'or') return filter.kind === 'text';
  return filter.parts.length > 0 && filter.parts.every(isOnlyText);
}

export function textsOf(filter: Filter): TextFilter[] {
  if (filter.kind === 'or') return filter.parts.flatMap(textsOf);
  return filter.kind === 'text' ? [filter] : [];
}

/** Whether both match the same documents. Their weights may differ. */
export function isSameText(a: TextFilter, b: TextFilter): boolean {
  return (
    a.pattern.text === b.pattern.text &&
    a.pattern.anyStart === b.pattern.anyStart &&
    a.pattern.anyEnd === b.pattern.anyEnd &&
    a.pattern.hasWildcards === b.pattern.hasWildcards &&
    a.pattern.edits === b.pattern.edits &&
    a.scope?.length === b.scope?.length &&
    (a.scope?.every((field, i) => field === b.scope?.[i]) ?? true)
  );
}

/** Leaves out the words of an intersection that an earlier part already asks for. */
export function withoutRepeatedWords(parts: readonly Filter[]): Filter[] {
  const seen = new Map<string | undefined, TextFilter[]>();
  return parts.filter((part) => {
    if (!isOnlyText(part)) return true;
    const texts = textsOf(part);
    const earlier = seen.get(texts[0]?.pattern.text);
    seen.set(texts[0]?.pattern.text, texts);
    return (
      earlier?.length !== texts.length ||
      !earlier.every((one, i) => isSameText(one, texts[i] as TextFilter))
    );
  });
}
