import t from 'tap';
import { pipeline, threeGroups } from '../cross-group/three-groups.ts';
import { scene } from '../scene.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

const words = (line) => line.split(' ');
const CREATE = words('FT.CREATE i SCHEMA n NUMERIC');
const DROP = words('FT.DROPINDEX i');
const FILL = [
  CREATE,
  words('FT.ALIASUPDATE a i'),
  ...[1, 2, 3, 4].map((n) => words(`HSET d:${n} n ${n}`)),
];
const NOT_FOUND = /Cursor not found/;
const text = (reply) => JSON.stringify(reply);

const ENDS = {
  'a drop': [DROP],
  'a drop with DD': [[...DROP, 'DD']],
  'a flush': [['FLUSHALL']],
  'the same index anew': [DROP, CREATE],
  'a wider index': [DROP, [...CREATE, 't', 'TAG']],
  'a transaction with both': [['MULTI'], DROP, CREATE, ['EXEC']],
  'an alias of its name': [DROP, CREATE.with(1, 'j'), words('FT.ALIASADD i j')],
};

function opened(client, name = 'i') {
  const [, id] = client.call(...words(`FT.AGGREGATE ${name} * LOAD 1 @n WITHCURSOR COUNT 1`));
  return ['FT.CURSOR', 'READ', name, id];
}

function oneGroup() {
  const { cluster } = scene(1, STANDALONE);
  const connect = (node) => new PlainClient(cluster.simulation, node);
  const follower = cluster.nodes.find((node) => !node.leads);
  return { reader: connect(follower), other: connect(cluster.leader()) };
}

function severalGroups() {
  const { s, connect } = threeGroups(2);
  return { reader: connect(), other: connect(s.leader(1)) };
}

for (const start of [oneGroup, severalGroups])
  t.test(`${start.name}: a cursor ends with its index, whichever node drops that`, async (t) => {
    const { reader, other } = start();
    for (const [end, commands] of Object.entries(ENDS))
      for (const dropper of [reader, other]) {
        pipeline(reader, [['FLUSHALL'], ...FILL]);
        const reads = [opened(reader), opened(reader, 'a')];
        t.match(text(reader.call(...reads[0])), /"n"/, end);
        const replies = pipeline(dropper, dropper === reader ? [...commands, ...reads] : commands);
        if (dropper === other) replies.push(...pipeline(reader, reads));
        for (const reply of replies.slice(-2)) t.match(text(reply), NOT_FOUND, end);
      }
  });

for (const start of [oneGroup, severalGroups])
  t.test(`${start.name}: it outlives other changes of the catalog`, async (t) => {
    const { reader, other } = start();
    pipeline(reader, FILL);
    const read = opened(reader, 'a');
    pipeline(other, [
      words('FT.ALTER i SCHEMA ADD t TAG'),
      CREATE.with(1, 'j'),
      words('FT.ALIASUPDATE a j'),
      DROP.with(1, 'j'),
    ]);
    t.match(text(reader.call(...read)), /"n"/);
  });

t.test('the cursors of a dropped index do not count against the limit of the next', async (t) => {
  const { reader, other } = oneGroup();
  pipeline(reader, [words('CONFIG SET search-index-cursor-limit 1'), ...FILL]);
  const old = opened(reader);
  pipeline(other, [DROP, CREATE]);
  t.match(text(reader.call(...opened(reader))), /"n"/);
  t.match(text(reader.call(...old.with(1, 'DEL'))), /does not exist/);
});
