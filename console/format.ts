export const NO_VALUE = '–';

const three = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

export function count(value: number): string {
  return whole.format(value);
}

export function shortCount(value: number): string {
  return compact.format(value);
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${value === 1 ? noun : `${noun.replace(/ry$/, 'rie')}s`}`;
}

export function bytes(value: number): string {
  const power = Math.min(4, Math.floor(Math.log(Math.max(1, value)) / Math.log(1024)));
  return `${three.format(value / 1024 ** power)} ${['B', 'KB', 'MB', 'GB', 'TB'][power]}`;
}

export function percent(share: number): string {
  return `${whole.format(share * 100)} %`;
}

export function latency(seconds: number): string {
  if (seconds === 0) return '0';
  if (seconds < 0.001) return `${three.format(seconds * 1e6)} µs`;
  return seconds < 1 ? `${three.format(seconds * 1e3)} ms` : `${three.format(seconds)} s`;
}

export function age(seconds: number): string {
  if (seconds < 120) return `${Math.max(0, Math.floor(seconds))} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800
    ? `${Math.floor(seconds / 3600)} h`
    : `${Math.floor(seconds / 86_400)} d`;
}

export function timeLeft(milliseconds: number | null): string {
  return milliseconds === null || milliseconds < 0 ? NO_VALUE : age(milliseconds / 1000);
}

/** Local time; with the date unless it is today's. */
export function moment(milliseconds: number): string {
  const date = new Date(milliseconds);
  const time = date.toLocaleTimeString('en-GB');
  if (date.toDateString() === new Date().toDateString()) return time;
  return `${date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })}, ${time}`;
}

export function groupName(id: string): string {
  return `Group ${id.slice(0, 8)}`;
}
