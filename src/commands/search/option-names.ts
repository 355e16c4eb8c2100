/** The `search-*` parameters, as FT.CONFIG and the arguments of `loadmodule` name them and their values. */

export const PREFIX = 'search-';
const MAXIMUM = /^search-max-(search|aggregate)-results$/;

/** The other options are their parameters without the prefix, in upper case and with `_` for `-`. */
const IRREGULAR: ReadonlyMap<string, string> = new Map([
  ['search-ext-load', 'EXTLOAD'],
  ['search-fork-gc-sleep-before-exit', 'FORKGC_SLEEP_BEFORE_EXIT'],
  ['search-friso-ini', 'FRISOINI'],
  ['search-gc-scan-size', 'GCSCANSIZE'],
  ['search-io-threads', 'SEARCH_IO_THREADS'],
  ['search-max-aggregate-results', 'MAXAGGREGATERESULTS'],
  ['search-max-doctablesize', 'MAXDOCTABLESIZE'],
  ['search-max-expansions', 'MAXEXPANSIONS'],
  ['search-max-prefix-expansions', 'MAXPREFIXEXPANSIONS'],
  ['search-max-search-results', 'MAXSEARCHRESULTS'],
  ['search-min-prefix', 'MINPREFIX'],
  ['search-min-stem-len', 'MINSTEMLEN'],
  ['search-no-gc', 'NOGC'],
  ['search-threads', 'SEARCH_THREADS'],
]);

export function optionName(parameter: string): string {
  const regular = parameter.slice(PREFIX.length).toUpperCase().replaceAll('-', '_');
  return IRREGULAR.get(parameter) ?? regular;
}

export function optionValue(parameter: string, text: string): string | null {
  if (text === 'yes' || text === 'no') return `${text === 'yes'}`;
  return text === '-1' && MAXIMUM.test(parameter) ? 'unlimited' : text || null;
}

export function parameterValue(parameter: string, text: string): string {
  if (/^(true|false)$/i.test(text)) return /^t/i.test(text) ? 'yes' : 'no';
  return /^unlimited$/i.test(text) && MAXIMUM.test(parameter) ? '-1' : text;
}
