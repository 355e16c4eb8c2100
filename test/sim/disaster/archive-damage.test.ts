/** What `import` and `follow` make of an archive with missing, foreign or changed files. */
import t from 'tap';
import { baseName } from '../../../src/admin/migrate/archive/bases.ts';
import { ORIGIN } from '../../../src/admin/migrate/archive/origin.ts';
import {
  BASE,
  CHECKSUM_NOTE,
  MANIFEST,
  MARK,
  WRITES,
} from '../../../src/redis-files/archive-format.ts';
import { readText } from '../../../src/redis-files/input.ts';
import { start } from './archiving.ts';

function edit(files, path, change) {
  const bytes = Buffer.from(change(readText(files, path)), 'latin1');
  const file = files.open(path, { create: true });
  file.truncate(0);
  file.write([bytes], 0);
  file.close();
}

const withoutHeaders = (text) => text.replace(/#CRC:.*\r\n/g, '');

/** Gives a base the form of release 0.4. */
function removeChecksums(files, base) {
  const before = readText(files, `${base}/${WRITES}`);
  const surplus = before.length - withoutHeaders(before).length;
  edit(files, `${base}/${WRITES}`, withoutHeaders);
  edit(files, `${base}/${MANIFEST}`, (text) => text.replace(CHECKSUM_NOTE, ''));
  edit(files, `${base}/${MARK}`, (text) => {
    const [position, size, time, clock] = text.split(' ');
    return `${position} ${size - surplus} ${time} ${clock}\n`;
  });
}

t.test('import refuses a missing or foreign part by name', async (t) => {
  const { sites, source, pass, archive, restore } = start([1, 1]);
  for (const [i, node] of source.nodes.entries())
    await archive(`group${i}`, node, { scope: 'group' });
  const all = await archive('all', source.nodes[1]);
  await archive('other', sites.standby.nodes[0]);
  t.equal(source.move(0, 1, '0-3999'), 'OK');
  await pass(1500);
  t.match(
    await restore('group0'),
    `no archive has the slots 0-3999 8192-16383: that of group ${source.id(1).slice(0, 8)} is missing`,
  );
  t.match(
    await restore('group0', 'other'),
    /^1 .*other is of the cluster of group 100c+, and group0 of/,
  );
  t.match(await restore('group0', '--allow-partial'), /^0 .*1 key loaded/s);
  t.match(await restore('group0', 'group1'), /^0 .*parts of transactions.*3 keys loaded/s);
  t.match(await restore('group0', 'all'), /^0 .*group0 is not needed.*3 keys loaded/s);
  all.kill();
  await archive('late', source.nodes[0], { scope: 'group' });
  await pass(11_000);
  t.match(await restore('late', 'all'), /^1 .*all has all groups, but ends at .* before late/);
});

t.test('import refuses an archive whose writes were cut short', async (t) => {
  const { sites, source, machine, pass, archive, restore } = start([1]);
  const { files } = machine.world;
  const tool = await archive('all', source.nodes[0]);
  const [{ path, time }] = tool.bases;
  const writes = files.open(`${path}/${WRITES}`, { create: false });
  sites.write(['SET', 'd', 4]);
  await pass(2500);
  const size = writes.size();
  sites.write(['SET', 'e', 5]);
  await pass(2500);
  tool.kill();
  t.match(await restore('all'), /^0 all: 5 keys loaded/);
  machine.world.files.open(`${path}/${WRITES}`, { create: false }).truncate(size);
  t.match(
    await restore('all'),
    new RegExp(`^1 .*incr.aof.* has only ${size} of the .*--allow-partial`),
  );
  t.match(await restore(`${path}/${MANIFEST}`), /^1 .*has only/);
  t.match(await restore('all', '--until', `${time}`), /^0 all: 3 keys loaded/);
  t.match(await restore('all', '--allow-partial'), /^0 .*WARNING.*has only.*4 keys loaded/s);
  machine.world.files.remove(`${path}/${ORIGIN}`);
  removeChecksums(machine.world.files, path);
  machine.world.files.makeDirectory(`all/${baseName(2, time + 9)}`);
  t.match(await restore('all'), /^0 .*has only.*later base all.000002.*4 keys loaded/s);
});

/** A stopped archive with the writes `c 4`, `d 1000` and `e 5`, some seconds apart. */
async function stopped() {
  const made = start([1]);
  const tool = await made.archive('all', made.source.nodes[0]);
  for (const words of [
    ['SET', 'c', 4],
    ['SET', 'd', 1000],
    ['SET', 'e', 5],
  ]) {
    await made.pass(2500);
    made.sites.write(words);
  }
  await made.pass(2500);
  tool.kill();
  const change = (name, how) =>
    edit(made.machine.world.files, `${tool.bases[0].path}/${name}`, how);
  const targetKeys = () => made.sites.connect(made.sites.standby).call('DBSIZE');
  return { ...made, ...tool.bases[0], change, targetKeys };
}

const changeValue = (text) => text.replace('\n1000\r', '\n9000\r');

t.test('import and follow refuse a changed byte, and name its place', async (t) => {
  const { source, archive, restore, change, targetKeys, path, time } = await stopped();
  change(WRITES, changeValue);
  const place = `${path}/${WRITES}, offset \\d+: the writes up to offset \\d+ are damaged`;
  for (const words of [
    ['all'],
    [path],
    [`${path}/${MANIFEST}`],
    ['all', '--until', `${time + 99}`],
  ])
    t.match(await restore(...words), new RegExp(`^1 .*${place}.*--allow-partial.*is unchanged`));
  t.equal(targetKeys(), 0);
  await t.rejects(archive('all', source.nodes[0]), { message: new RegExp(`${place}.*--new-base`) });
  t.match(await restore('all', '--until', `${time}`), /^0 all: 3 keys loaded/);
  t.match(await restore('all', '--allow-partial'), /^0 .*WARNING.*are damaged.*3 keys loaded/s);
});

t.test('import refuses a base whose files are missing, or belong to another', async (t) => {
  const { source, archive, restore, machine, targetKeys, path } = await stopped();
  const tool = await archive('all', source.nodes[0], { isNewBase: true });
  source.must(source.nodes[0], 'SET', 'f', 6);
  await archive('other', source.nodes[0]);
  tool.kill();
  const { files } = machine.world;
  const later = tool.bases[1].path;
  const swap = (names) => {
    for (const name of names) {
      files.rename(`${path}/${name}`, 'aside');
      files.rename(`${later}/${name}`, `${path}/${name}`);
      files.rename('aside', `${later}/${name}`);
    }
  };
  for (const name of [BASE, WRITES, MARK, MANIFEST]) {
    files.rename(`${later}/${name}`, 'aside');
    t.match(await restore('all'), new RegExp(`^1 .*${later}.*${name}`), `without ${name}`);
    files.rename('aside', `${later}/${name}`);
  }
  for (const names of [[BASE], [WRITES], [MARK], [BASE, WRITES, MARK]]) {
    swap(names);
    t.match(await restore('all'), new RegExp(`^1 .*${later}`), `with another ${names}`);
    swap(names);
  }
  t.equal(targetKeys(), 0);
  t.match(await restore('all'), /^0 all: 6 keys loaded/);
});

t.test(
  'a base of release 0.4 gets checksums, also for its old writes, when it is continued',
  async (t) => {
    const { sites, source, pass, archive, restore, machine, change, path } = await stopped();
    removeChecksums(machine.world.files, path);
    t.match(await restore('all'), /^0 all: 5 keys loaded/);
    const tool = await archive('all', source.nodes[0]);
    sites.write(['SET', 'f', 6]);
    await pass(2500);
    tool.kill();
    t.match(await restore('all'), /^0 all: 6 keys loaded/);
    t.equal(tool.bases.length, 1);
    change(WRITES, changeValue);
    t.match(await restore('all'), /^1 .*offset 0: the writes up to offset \d+ are damaged/);
  },
);
