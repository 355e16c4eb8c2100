import assert from 'node:assert/strict';
import { Client, Repository, Schema, SearchError } from 'redis-om';
import type { Program } from './program.ts';

const FIELDS = {
  email: { type: 'string' },
  note: { type: 'text' },
  total: { type: 'number', sortable: true },
  paid: { type: 'boolean' },
  placed: { type: 'date', sortable: true },
  labels: { type: 'string[]' },
  place: { type: 'point' },
} as const;

export function repository(dataStructure: 'JSON' | 'HASH'): Program {
  return async (t, url) => {
    const client = await new Client().open(url);
    t.teardown(() => client.close());
    const orders = new Repository(
      new Schema(`order${dataStructure}`, FIELDS, { dataStructure }),
      client,
    );
    await orders.createIndex();
    return async (n) => {
      const email = `ann-${n}@example.com`;
      const placed = new Date(n * 1000);
      const place = { longitude: n / 100, latitude: 50 };
      await orders.save(`${n}`, {
        email,
        note: `Leaving the parcels at door${n}`,
        total: n,
        paid: false,
        placed,
        labels: ['new', 'gift wrap'],
        place,
      });
      const unpaid = await orders.search().where('paid').false().return.all();
      assert.deepEqual(
        unpaid.map((order) => [order.email, order.placed]),
        [[email, placed]],
      );
      await orders.save({ ...unpaid[0], paid: true });
      await orders.save('draft', { email, labels: ['gift wrap'] });
      await orders.remove('draft');
      const note = () => orders.search().where('note');
      const found = await Promise.all([
        orders.search().where('email').equals(email).and('paid').true().return.allIds(),
        orders.search().where('placed').onOrAfter(placed).or('total').lt(0).return.allIds(),
        orders.search().sortDescending('total').return.pageOfIds(0, 1),
        orders
          .search()
          .where('place')
          .inRadius((circle) => circle.origin(place).radius(100).meters)
          .return.allIds(),
        note().match(`leave parcel door${n}`).return.allIds(),
        note().matchExact(`parcels door${n}`).return.allIds(),
        note()
          .match('parcles', { fuzzyMatching: true, levenshteinDistance: 2 })
          .and('total')
          .eq(n)
          .return.allIds(),
      ]);
      assert.deepEqual(found, Array(7).fill([`${n}`]));
      assert.equal(await note().match('parc*').return.count(), n);
      await assert.rejects(note().matchExact('the parcels').return.count(), SearchError);
      assert.equal(await orders.search().where('labels').contains('gift wrap').return.count(), n);
    };
  };
}
