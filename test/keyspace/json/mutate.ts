import type { Prng } from '../../../src/base/prng.ts';

export const FUZZ_ROUNDS = Number(process.env['CASES'] ?? 3000);
const SYNTAX = '{}[]()"\'\\,:.*?@$!=~<>&|+-^ 019eEuadn';

/** Up to two bytes are inserted, replaced or removed. */
export function mutated(random: Prng, original: string): string {
  let text = original;
  for (let left = random.below(3); left > 0; left--) {
    const at = random.below(text.length + 1);
    const byte = random.chance(0.8)
      ? SYNTAX[random.below(SYNTAX.length)]
      : String.fromCharCode(random.below(256));
    text = text.slice(0, at) + byte.repeat(random.below(2)) + text.slice(at + random.below(2));
  }
  return text;
}
