import t from 'tap';
import {
  addedPrefixes,
  fullness,
  keysIn,
  literalPattern,
  prefixesOf,
  rowsOf,
} from '../../../console/prefixes/levels.ts';
import { globMatches } from '../../../src/commands/glob.ts';
import { escaped, patternOf } from '../../../src/features/http/data/escapes.ts';
import type { KeyView, PrefixView } from '../../../src/status/api-data-types.ts';

const key = (name: string): KeyView => ({
  key: name,
  isTruncated: false,
  type: 'string',
  ttl: -1,
  bytes: 1,
  length: 1,
});
const lone = (prefix: string, name: string): PrefixView => ({ prefix, keys: 1, only: key(name) });
const many = (prefix: string, keys: number): PrefixView => ({ prefix, keys, only: null });

t.test('stretches add up, and a key that comes twice stays alone', async (t) => {
  t.same(
    addedPrefixes(
      [many('a:', 2), lone('b:', 'b:1'), lone('c:', 'c:1')],
      [many('a:', 3), lone('b:', 'b:2'), lone('c:', 'c:1'), many('d:', 2)],
    ),
    [many('a:', 5), many('b:', 2), lone('c:', 'c:1'), many('d:', 2)],
  );
});

t.test('prefixes come before keys, and numbers are in their order', async (t) => {
  const level = {
    items: [key('z'), key('a')],
    prefixes: [many('q10:', 2), lone('m:', 'm:1'), many('q9:', 20)],
  };
  t.same(rowsOf(level), [many('q9:', 20), many('q10:', 2), key('a'), key('m:1'), key('z')]);
  t.equal(keysIn(level), 25);
});

t.test('a level is full by its rows or by its keys', async (t) => {
  t.ok(fullness({ items: [key('a')], prefixes: [many('b:', 50_000)] }) < 1);
  t.equal(fullness({ items: [], prefixes: [many('b:', 100_000)] }), 1);
  t.equal(fullness({ items: Array(499).fill(key('a')), prefixes: [many('b:', 2)] }), 1);
});

t.test('a pattern names the levels before its first wildcard', async (t) => {
  t.same(prefixesOf('bull:mail:1*:lock', ':'), ['bull:', 'bull:mail:']);
  t.same(prefixesOf('a::b::c', '::'), ['a::', 'a::b::']);
  t.same(prefixesOf('::', ':'), [':', '::']);
  for (const pattern of ['', 'user', '*:a:', 'a[:]b:', 'a\\x3a:'])
    t.same(prefixesOf(pattern, ':'), []);
});

t.test('a literal pattern matches only its name', async (t) => {
  const matches = (name: string, other: string): boolean =>
    globMatches(patternOf(literalPattern(escaped(name))), other);
  for (const name of ['a*', 'a?', '[ab]', 'a\\*', '\xff\n]']) t.ok(matches(name, name), name);
  t.notOk(matches('a*', 'ab') || matches('a?', 'ab') || matches('[ab]', 'a'));
});
