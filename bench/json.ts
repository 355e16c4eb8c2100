/**
 * JSON documents in one balsa node, beside Valkey with valkey-json if MODULE is the path of that module.
 * Both sync every write. KEYS=n documents of 1 KB; then small edits of ever larger documents.
 */

import { batchOf, Pipeline } from './compare/pipeline.ts';
import { Server } from './datasets/server.ts';

const KEYS = Number(process.env['KEYS'] ?? 1_000_000);
const MODULE = process.env['MODULE'];
const BATCH = 100;
const REQUESTS = Math.min(200_000, 2 * KEYS);

type Figures = Map<string, number>;

function documentOf(i: number): string {
  const orders = [1, 2, 3, 4, 5].map((k) => ({
    sku: `item-${i}-${k}`,
    price: k + 0.99,
    count: k,
    paid: true,
  }));
  const address = {
    street: `${i} Harbour Road`,
    city: 'Portsmouth',
    zip: String(10_000 + (i % 9000)),
  };
  const notes = 'Leave the parcel at the door. '.repeat(18);
  return JSON.stringify({
    id: i,
    name: `Customer ${i}`,
    tags: ['new', 'retail'],
    notes,
    orders,
    address,
  });
}

/** Microseconds of the server's CPU per command, with the snapshots that they cause. */
async function cost(
  server: Server,
  count: number,
  words: (i: number) => string[],
): Promise<number> {
  const probe = await server.call(...words(0));
  if (/^\W*[A-Z]{3,} /.test(probe)) throw new Error(`${server.name} answers ${probe}`);
  const pipeline = new Pipeline(server.port);
  const before = server.cpuSeconds;
  for (let i = 0; i < count; i += BATCH) {
    await pipeline.run(batchOf(Array.from({ length: BATCH }, (_, k) => words(i + k))));
  }
  pipeline.close();
  await server.settle();
  return ((server.cpuSeconds - before) * 1e6) / count;
}

async function manyDocuments(server: Server, figures: Figures): Promise<void> {
  const anyKey = (i: number): string => `doc:${(i * 7919) % KEYS}`;
  const empty = server.resident;
  figures.set(
    'JSON.SET, new key, µs',
    await cost(server, KEYS, (i) => ['JSON.SET', `doc:${i}`, '$', documentOf(i)]),
  );
  figures.set('memory per document, bytes', (server.resident - empty) / KEYS);
  figures.set('memory of the process, MB', server.resident / 2 ** 20);
  const loads: Record<string, (i: number) => string[]> = {
    'JSON.GET $': (i) => ['JSON.GET', anyKey(i), '$'],
    'JSON.GET $.address.city': (i) => ['JSON.GET', anyKey(i), '$.address.city'],
    'JSON.SET $': (i) => ['JSON.SET', anyKey(i), '$', documentOf(i)],
    'JSON.SET $.address.city': (i) => ['JSON.SET', anyKey(i), '$.address.city', `"Town ${i}"`],
  };
  for (const [name, words] of Object.entries(loads))
    figures.set(`${name}, µs`, await cost(server, REQUESTS, words));
  if (server.name === 'balsa') figures.set('longest pause, ms', server.takePause());
}

async function largeDocuments(server: Server, figures: Figures): Promise<void> {
  for (const count of [100, 1000, 10_000]) {
    const members = Array.from({ length: count }, (_, i) => `"c${i}":${documentOf(i)}`);
    await server.call('JSON.SET', 'large', '$', `{${members}}`);
    const edit = (i: number): string[] => [
      'JSON.SET',
      'large',
      `$.c${(i * 7919) % count}.id`,
      `${i}`,
    ];
    figures.set(`an edit of ${count / 1000} MB, µs`, await cost(server, REQUESTS / 10, edit));
  }
}

async function measure(server: Server): Promise<Figures> {
  const figures: Figures = new Map();
  await manyDocuments(server, figures);
  await largeDocuments(server, figures);
  return figures;
}

const peer =
  MODULE === undefined ? undefined : await Server.use('valkey', ['--loadmodule', MODULE], measure);
console.log(
  `${`${KEYS} documents of ${documentOf(KEYS).length} bytes`.padEnd(36)}     balsa    Valkey     ratio`,
);
for (const [name, ours] of await Server.use('balsa', [], measure)) {
  const theirs = peer?.get(name);
  const columns = [ours.toFixed(1), theirs?.toFixed(1), theirs && (ours / theirs).toFixed(2)];
  console.log(name.padEnd(36) + columns.map((text) => `${text ?? '-'}`.padStart(10)).join(''));
}
