import type { Lua, LuaFunction } from '../lua.ts';

/** C's integers have 32 bits here, and 64 in Redis: larger ones are written by {@link large}. */
const LIMIT: number = 2 ** 31;
const DIRECTIVE = /%([-+ #0]*)(\d*)(?:\.(\d*))?([a-zA-Z%])/g;
const RADIXES: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, x: 16, X: 16, o: 8 };
const SMALLEST = -(2n ** 63n);

/** `string.format` whose whole numbers may be as large as in Redis. */
export function formatting(native: LuaFunction): LuaFunction {
  return (lua) => {
    if (hasLarge(lua)) rewrite(lua);
    return native(lua);
  };
}

function hasLarge(lua: Lua): boolean {
  for (let i = lua.top; i > 1; i--) if (Math.abs(lua.number(i)) >= LIMIT) return true;
  return false;
}

/** Writes the large integers as text, and lets the format take them as they are. */
function rewrite(lua: Lua): void {
  const format = lua.text(1);
  if (format === null) return;
  let argument = 1;
  const changed = format.replace(
    DIRECTIVE,
    (whole: string, flags: string, width: string, precision: string | undefined, kind: string) => {
      if (kind === '%') return whole;
      argument++;
      const radix = RADIXES[kind];
      const value = lua.number(argument);
      if (radix === undefined || !(Math.abs(value) >= LIMIT)) return whole;
      lua.push(large(value, { flags, width, precision, kind, radix }));
      lua.replace(argument);
      return '%s';
    },
  );
  lua.push(changed);
  lua.replace(1);
}

interface Directive {
  readonly flags: string;
  readonly width: string;
  readonly precision: string | undefined;
  readonly kind: string;
  readonly radix: number;
}

function large(value: number, { flags, width, precision, kind, radix }: Directive): string {
  // What 64 bits cannot hold is the lowest integer, as C has it on most machines.
  const whole = Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : SMALLEST;
  const isSigned = kind === 'd' || kind === 'i';
  const size = isSigned ? (whole < 0n ? -whole : whole) : BigInt.asUintN(64, whole);
  let digits = size.toString(radix).padStart(Number(precision ?? 0), '0');
  if (kind === 'X') digits = digits.toUpperCase();
  let sign = '';
  if (isSigned && whole < 0n) sign = '-';
  else if (isSigned && flags.includes('+')) sign = '+';
  else if (isSigned && flags.includes(' ')) sign = ' ';
  else if (flags.includes('#') && radix === 16) sign = `0${kind}`;
  else if (flags.includes('#') && radix === 8) sign = '0';
  const wanted = Number(width);
  if (flags.includes('-')) return (sign + digits).padEnd(wanted);
  if (!flags.includes('0') || precision !== undefined) return (sign + digits).padStart(wanted);
  return sign + digits.padStart(wanted - sign.length, '0');
}
