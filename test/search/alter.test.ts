import t from 'tap';
import { Harness } from '../commands/harness.ts';

t.test(
  'FT.ALTER adds fields that present documents are found by, also through an alias',
  async (t) => {
    const h = new Harness();
    const run = (line) => h.call(...line.split(' '));
    for (const line of [
      'FT.CREATE i SCHEMA t TEXT',
      'FT.ALIASADD x i',
      'HSET a t one g Red,blue',
      'HSET b g red',
    ])
      run(line);
    t.equal(run('FT.ALTER x SCHEMA ADD g TAG n NUMERIC'), 'OK');
    t.same(
      [run('FT.SEARCH i @g:{blue} NOCONTENT'), run('FT.TAGVALS x g')],
      [
        [1, 'a'],
        ['blue', 'red'],
      ],
    );
    const before = run('FT.INFO i');
    for (const [line, error] of [
      ['FT.ALTER i SCHEMA ADD u TEXT t TAG', /^Duplicate field in schema - t/],
      ['FT.ALTER i SCHEMA ADD u FOO', /^Invalid field type/],
      ['FT.ALTER i SCHEMA ADD sortable TAG', /which is an option/],
      ['FT.ALTER i SKIPINITIALSCAN SCHEMA ADD u TAG', /SKIPINITIALSCAN is not supported/],
      ['FT.ALTER j SCHEMA ADD u TAG', /^Unknown index name/],
      ['FT.TAGVALS i t', /^Not a tag field/],
      ['FT.TAGVALS i u', /^No such field/],
    ])
      t.match(run(line).error, error);
    t.same(run('FT.INFO i'), before);
  },
);

t.test('all indexes together have a limit of fields', async (t) => {
  const h = new Harness();
  const fields = Array.from({ length: 1024 }, (_, i) => [`f${i}`, 'TAG']).flat();
  for (let i = 0; i < 63; i++) h.call('FT.CREATE', `i${i}`, 'SCHEMA', ...fields);
  h.call('FT.CREATE', 'a', 'SCHEMA', ...fields.slice(4));
  h.call('FT.CREATE', 'b', 'SCHEMA', 'x', 'TAG');
  t.equal(h.call('FT.ALTER', 'b', 'SCHEMA', 'ADD', 'y', 'TAG'), 'OK');
  for (const line of ['FT.ALTER b SCHEMA ADD z TAG', 'FT.CREATE c SCHEMA z TAG'])
    t.match(h.call(...line.split(' ')).error, /would have 65537 fields, and may have 65536/);
});
