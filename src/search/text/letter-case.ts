/**
 * The case of letters, in latin1 strings of UTF-8 bytes. Scripts can search, so every node must give the same
 * answer, whichever version of Unicode its Node.js has. More letters need a new feature level.
 */
import { type FeatureLevel, FIFTH_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';

/** The main blocks of Latin, Greek, Cyrillic and Armenian, whose cases Unicode no longer changes. */
const OLD_LETTERS = /[A-Z]+|[\xc3-\xd5][\x80-\xbf]|\xe1[\xb8-\xbf][\x80-\xbf]/g;
/** Characters that may be in {@link OTHER_CAPITALS}, by their first byte. */
const OTHER_LETTERS = /[\xe1\xe2\xea\xef][\x80-\xbf]{2}|\xf0[\x80-\xbf]{3}/g;

/**
 * All other capitals of Unicode 17, as `first-last:lower case of the first`. If that is the next code point,
 * capitals and small letters take turns.
 */
const OTHER_CAPITALS = `10a0-10c5:2d00 10c7:2d27 10cd:2d2d 13a0-13ef:ab70 13f0-13f5:13f8 1c89:1c8a
  1c90-1cba:10d0 1cbd-1cbf:10fd 2126:3c9 212a:6b 212b:e5 2132:214e 2160-216f:2170 2183:2184
  24b6-24cf:24d0 2c00-2c2f:2c30 2c60:2c61 2c62:26b 2c63:1d7d 2c64:27d 2c67-2c6b:2c68 2c6d:251
  2c6e:271 2c6f:250 2c70:252 2c72:2c73 2c75:2c76 2c7e-2c7f:23f 2c80-2ce2:2c81 2ceb-2ced:2cec
  2cf2:2cf3 a640-a66c:a641 a680-a69a:a681 a722-a72e:a723 a732-a76e:a733 a779-a77b:a77a a77d:1d79
  a77e-a786:a77f a78b:a78c a78d:265 a790-a792:a791 a796-a7a8:a797 a7aa:266 a7ab:25c a7ac:261
  a7ad:26c a7ae:26a a7b0:29e a7b1:287 a7b2:29d a7b3:ab53 a7b4-a7c2:a7b5 a7c4:a794 a7c5:282
  a7c6:1d8e a7c7-a7c9:a7c8 a7cb:264 a7cc-a7da:a7cd a7dc:19b a7f5:a7f6 ff21-ff3a:ff41
  10400-10427:10428 104b0-104d3:104d8 10570-1057a:10597 1057c-1058a:105a3 1058c-10592:105b3
  10594-10595:105bb 10c80-10cb2:10cc0 10d50-10d65:10d70 118a0-118bf:118c0 16e40-16e5f:16e60
  16ea0-16eb8:16ebb 1e900-1e921:1e922`;

/**
 * Small letters that are another form of one or more others, such as ß, ς and the ligatures, and the rest of
 * Greek Extended. Their upper case tells of which.
 */
const VARIANTS = /[µßŉſǰΐΰςϐϑϕϖϰϱϵևᲀ-ᲈẖ-ẛὐ-ῼﬀ-ﬆﬓ-ﬗ]|\u0345/;
/** Unicode folds this script alone to its capitals, which it has had for longer. */
const SMALL_CHEROKEE = /[ᏸ-ᏽꭰ-ꮿ]/;

let lowerCases: Map<string, string> | undefined;

function encoded(text: string): string {
  return Buffer.from(text).latin1Slice();
}

function decoded(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString();
}

function readCapitals(): Map<string, string> {
  const cases = new Map<string, string>();
  for (const range of OTHER_CAPITALS.split(/\s+/)) {
    const points = range.split(/[-:]/).map((digits) => Number.parseInt(digits, 16));
    const lower = points.pop() as number;
    const [first = 0, last = first] = points;
    for (let point = first; point <= last; point += lower === first + 1 ? 2 : 1)
      cases.set(
        encoded(String.fromCodePoint(point)),
        encoded(String.fromCodePoint(point - first + lower)),
      );
  }
  return cases;
}

/** As in Redis, each letter is lowered by itself. Below feature level 5 only {@link OLD_LETTERS} are. */
export function folded(text: string, level: FeatureLevel = NEWEST_LEVEL): string {
  if (!/[\x80-\xff]/.test(text)) return text.toLowerCase();
  const lowered = text.replace(OLD_LETTERS, (letters) => encoded(decoded(letters).toLowerCase()));
  if (level < FIFTH_LEVEL) return lowered;
  return lowered.replace(OTHER_LETTERS, (letter) => {
    lowerCases ??= readCapitals();
    return lowerCases.get(letter) ?? letter;
  });
}

/** What a SORTABLE value is kept as: Unicode's full case folding, in which `Maße` is `masse`. */
export function foldedForSorting(text: string, level: FeatureLevel): string {
  const lowered = folded(text, level);
  if (level < FIFTH_LEVEL) return lowered;
  return lowered.replace(/[\xc2-\xdf][\x80-\xbf]|[\xe1\xea\xef][\x80-\xbf]{2}/g, (bytes) => {
    const letter = decoded(bytes);
    if (SMALL_CHEROKEE.test(letter)) return encoded(letter.toUpperCase());
    return VARIANTS.test(letter) ? folded(encoded(letter.toUpperCase())) : bytes;
  });
}
