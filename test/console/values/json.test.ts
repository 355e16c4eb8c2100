import t from 'tap';
import { formattedDocument, formattedJson, indented } from '../../../console/values/json.ts';
import { escaped } from '../../../src/features/http/data/escapes.ts';

/** Returns a stored text as the API sends it. */
const sent = (text: string): string => escaped(Buffer.from(text).toString('latin1'));

t.test('numbers keep their digits, and members their order and repetitions', async (t) => {
  t.equal(
    formattedJson(sent('{"b":9007199254740993,"2":1.10,"1":[1E400,-0],"b":{}}')),
    '{\n  "b": 9007199254740993,\n  "2": 1.10,\n  "1": [\n    1E400,\n    -0\n  ],\n  "b": {}\n}',
  );
});

t.test(
  'the layout does not depend on the stored white space, and strings stay as they are',
  async (t) => {
    const value = { 'a, b': ['x: {"y"}  \\', 'line\nbreak', [], {}], ü: { n: null, t: true } };
    const expected = JSON.stringify(value, null, 2);
    t.equal(formattedJson(sent(JSON.stringify(value))), expected);
    t.equal(
      formattedJson(sent(` ${JSON.stringify(value, null, '\t').replaceAll('\n', '\r\n')}\n`)),
      expected,
    );
    t.equal(formattedJson(sent('[ [ ], {\n} ]')), '[\n  [],\n  {}\n]');
  },
);

t.test(
  'an invisible character stays visible, and differs from the text of its escape',
  async (t) => {
    t.equal(formattedJson(sent('["\u202e","\\\\xe2"]')), '[\n  "\\xe2\\x80\\xae",\n  "\\\\xe2"\n]');
  },
);

t.test('only a whole object or array counts as JSON', async (t) => {
  const others = [
    '',
    '12',
    '"a"',
    '{a:1}',
    '[1 2]',
    '{"a":1',
    '{} x',
    '[INFO] up',
    '["\\x41"]',
    '["\n"]',
    '[\0]',
  ];
  for (const text of others) t.equal(formattedJson(sent(text)), null, JSON.stringify(text));
});

t.test('a document that is cut short is formatted as far as it goes', async (t) => {
  t.equal(formattedDocument(sent('{"a":[1,"b, c')), '{\n  "a": [\n    1,\n    "b, c');
});

t.test('deep nesting takes space in proportion to its length', async (t) => {
  const text = '['.repeat(2000) + ']'.repeat(2000);
  const formatted = formattedJson(text) ?? '';
  t.equal(formatted.replace(/\s/g, ''), text);
  t.ok(formatted.length < 70 * text.length);
});

t.test('the editor gets escapes, and the stored text if that is not plain', async (t) => {
  t.equal(indented(sent('["\\""]')), sent('[\n  "\\""\n]'));
  t.equal(indented(sent('["\u202e"]')), sent('["\u202e"]'));
});
