import t from 'tap';
import type { PendingPage, ValuePage } from '../../../src/status/api-data-types.ts';
import { basic, webScene } from './support.ts';

t.test("a stream's groups, consumers and pending entries are read as the user", async (t) => {
  const { atFollower: web } = webScene();
  web.run(`SELECT 2
    EVAL "for i=1,250 do redis.call('xadd','s',i,'f',i,'f','\\\\255') end" 0
    XGROUP CREATE s "g\\xff" 0
    XREADGROUP GROUP "g\\xff" busy COUNT 200 STREAMS s >
    XREADGROUP GROUP "g\\xff" "" COUNT 1 STREAMS s >`);
  const stream = { db: 2, key: 's' };
  const group = { ...stream, name: 'g\\xff' };
  t.same(web.call('keys/groups', stream), {
    total: 1,
    items: [{ name: group.name, consumers: 2, pending: 201, lastDeliveredId: '201-0', lag: 49 }],
  });
  t.has(web.call('keys/consumers', group), {
    items: [
      { name: '', pending: 1 },
      { name: 'busy', pending: 200 },
    ],
  });
  const pending = (filter: object): number[] =>
    web
      .pages<PendingPage>('keys/pending', { ...group, ...filter })
      .map(({ items }) => items.length);
  t.same(
    [pending({}), pending({ consumer: 'busy' }), pending({ consumer: '' })],
    [[100, 100, 1], [100, 100], [1]],
  );
  t.has(web.call<PendingPage>('keys/pending', { ...group, cursor: '(200-0' }).items, [
    { id: '201-0', consumer: '', deliveries: 1 },
  ]);
  t.has(web.call<ValuePage>('keys/read', stream).items[0]?.fields, [
    { name: 'f', value: '250' },
    { name: 'f', value: '\\xff' },
  ]);

  web.run(`SELECT 2\nEVAL "for i=1,600 do redis.call('xgroup','create','s',i,0) end" 0`);
  t.has(web.call('keys/groups', stream), { total: 601, items: { length: 500 } });
  t.match(web.post('keys/pending', { ...group, cursor: 'IDLE' }), /^400 /);
  t.match(web.post('keys/consumers', { ...stream, name: 'none' }), /^409 .*NOGROUP/);
  web.run('ACL SETUSER other on >p ~other:* +@read +select');
  const other = web.with(basic('other', 'p'));
  t.match(other.post('keys/groups', stream), /^403 /);
  for (const route of ['keys/consumers', 'keys/pending'])
    t.match(other.post(route, group), /^403 /);
});
