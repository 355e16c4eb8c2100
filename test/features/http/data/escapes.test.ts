import { createHash } from 'node:crypto';
import t from 'tap';
import {
  escaped,
  patternOf,
  quoted,
  unescaped,
  wordsOf,
} from '../../../../src/features/http/data/escapes.ts';

const utf8 = (text: string): string => Buffer.from(text).toString('latin1');

t.test('text stays readable, and what cannot be seen is escaped', async (t) => {
  t.equal(escaped(utf8('größe 日本 🙂')), 'größe 日本 🙂');
  t.equal(escaped('\\x41\r\n\0\xff'), '\\\\x41\\r\\n\\x00\\xff');
  t.equal(escaped(utf8('\u202e\ufeff\u00a0')), '\\xe2\\x80\\xae\\xef\\xbb\\xbf\\xc2\\xa0');
  t.equal(escaped('\xed\xa0\x80\xe0\x80\x80'), '\\xed\\xa0\\x80\\xe0\\x80\\x80');
});

t.test('an unknown escape is an error, except in a pattern', async (t) => {
  for (const text of ['\\', 'a\\q', '\\x4', '\\xzz', '\ud800']) t.equal(unescaped(text), null);
  t.equal(patternOf('\\*\\x2a\\\\\\n*'), '\\*\\*\\\\\\\n*');
});

t.test('random bytes come back unchanged', async (t) => {
  const tricky = '\\x0an"\' \xc3\xa4\xe2\x80\xf0\x9f';
  const samples = Array.from({ length: 5000 }, (_, i) =>
    [...createHash('sha1').update(`${i}`).digest()]
      .map((byte) => (i % 2 ? String.fromCharCode(byte) : tricky[byte % tricky.length]))
      .join(''),
  );
  t.same(
    samples.filter((bytes) => unescaped(escaped(bytes)) !== bytes),
    [],
  );
  t.same(
    samples.filter((bytes) => wordsOf(quoted(bytes))?.[0] !== bytes),
    [],
  );
});
