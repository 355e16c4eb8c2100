import { type FeatureLevel, FIFTH_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';
import type { Position } from '../../geo/geohash.ts';
import { DoubleReply, type Reply } from '../../resp/reply.ts';

/** Decimal places of coordinates and of distances. */
const COORDINATE_PLACES = 17;
const DISTANCE_PLACES = 4;
/** Only odd multiples of 2^-18 lie halfway between two numbers of 17 places. */
const HALFWAYS = 2 ** (COORDINATE_PLACES + 1);

/** From level 5 on with the fewest digits that read back as the same, as in Redis 8. */
export function positionReply(
  { longitude, latitude }: Position,
  level: FeatureLevel = NEWEST_LEVEL,
): Reply {
  return [longitude, latitude].map((degrees) =>
    level < FIFTH_LEVEL
      ? new DoubleReply(degrees, formatCoordinate(degrees))
      : new DoubleReply(degrees),
  );
}

export function distanceReply(distance: number): string {
  return distance.toFixed(DISTANCE_PLACES);
}

/** With up to 17 decimal places and no trailing zeros. */
export function formatCoordinate(degrees: number): string {
  const text = degrees.toFixed(COORDINATE_PLACES);
  const rounded = isHalfway(degrees) ? roundToEven(degrees, text) : text;
  const bare = rounded.replace(/\.?0+$/, '');
  return bare === '-0' ? '0' : bare;
}

function isHalfway(degrees: number): boolean {
  return Math.abs(degrees * HALFWAYS) % 2 === 1;
}

/** JavaScript rounds ties up, C to an even digit. */
function roundToEven(degrees: number, up: string): string {
  const down = degrees.toFixed(COORDINATE_PLACES + 1).slice(0, -1);
  return Number(down.at(-1)) % 2 === 0 ? down : up;
}
