export const POWERS_OF_TEN: readonly number[] = Array.from({ length: 15 }, (_, i) =>
  Number(`1e${i}`),
);

/** Formats a finite number as `%.14g` of C does, or with fewer digits. */
export function formatSignificant(value: number, precision = 14): string {
  const size = Math.abs(value);
  const end = POWERS_OF_TEN[precision] as number;
  if (Number.isInteger(value) && size < end) return Object.is(value, -0) ? '-0' : String(value);
  if (size >= 1e-4 && size < end) {
    const text = String(value);
    if (text.length <= precision) return text;
    const rounded = Number(value.toPrecision(precision));
    if (!text.endsWith('5') && Math.abs(rounded) < end) return String(rounded);
  }
  let text = size.toExponential(precision - 1);
  const shortest = size.toExponential();
  // JavaScript rounds up from exactly half way, C to the even digit.
  if (shortest.indexOf('e') === precision + 2 && /[02468]\.?5e/.test(shortest)) {
    const isHalfWay = /^0+e/.test(size.toExponential(100).slice(precision + 2));
    if (isHalfWay) text = shortest.replace(/\.?5e/, 'e');
  }
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  const rounded = Number(text);
  if (rounded === 0 || (rounded >= 1e-4 && rounded < end)) return `${sign}${rounded}`;
  return sign + text.replace(/\.?0*e/, 'e').replace(/(?<=e.)(?=\d$)/, '0');
}
