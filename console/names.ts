import type { ClusterView } from '../src/status/api-types.ts';

const IP_ADDRESS = /^[\d.]+:\d+$|:.*:/;

/** Returns a function that drops from a text the domain, and the port, that all nodes share. */
export function shortener({ groups }: ClusterView): (text: string) => string {
  const addresses = groups.flatMap(({ nodes }) => nodes.map(({ address }) => address));
  const names = addresses.filter((address) => !IP_ADDRESS.test(address));
  const hosts = names.map((name) => name.replace(/:\d+$/, ''));
  const whole = sharedSuffix(names) === '' ? hosts : names;
  const { length } = sharedSuffix(whole);
  return (text) =>
    whole.reduce((rest, name) => rest.replaceAll(name, name.slice(0, name.length - length)), text);
}

/** The longest that begins with a dot. */
function sharedSuffix(names: readonly string[]): string {
  const [first = ''] = names;
  const suffixes = [...first.matchAll(/\./g)].map(({ index }) => first.slice(index));
  return suffixes.find((suffix) => names.every((name) => name.endsWith(suffix))) ?? '';
}
