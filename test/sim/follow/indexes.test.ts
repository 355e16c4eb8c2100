/** Search indexes and aliases travel with the keys. */
import t from 'tap';
import { aof, Dataset, put } from '../../redis-files/fixture.ts';
import { rediSearchFile, savedIndex } from '../../redis-files/redisearch-file.ts';
import { adminOn } from '../data/sim-admin.ts';
import { addressOf, sharded } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { pass, pipeline } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { following } from './followed.ts';

const words = (line: string): string[] => line.split(' ');
const create = (name: string): string => `FT.CREATE ${name} SCHEMA t TAG`;
const LEVEL_3 = ['--raft.max-feature-level', '3'];

function pair(seed: number, options: string[][] = [[], []]) {
  const simulation = new Simulation({ seed });
  return options.map((own, i) => {
    const cluster = new SimCluster(simulation, 1, own, i);
    cluster.form();
    const say = (...lines: string[]): unknown => {
      pass(cluster, 1500);
      return pipeline(cluster, cluster.client(), ...lines.map(words)).at(-1);
    };
    const address = addressOf(cluster.node(0));
    return { cluster, say, address, follow: `REPLICAOF ${address.replace(':', ' ')}` };
  });
}

t.test(
  'a standby has the indexes of its source and no others, and compare checks that',
  async (t) => {
    const [main, copy] = pair(1);
    const { run } = adminOn(main.cluster);
    main.say(create('i'), create('j'), 'FT.ALIASADD a i', 'FT.ALIASADD b i', 'HSET d t x');
    copy.say(`${create('i')} SORTABLE`, create('own'), 'FT.ALIASADD a own', 'HSET d t x');
    t.match((await run('compare', main.address, copy.address)).split('\n'), [
      /^1 search index "i", field "t": t TAG SEPARATOR , on [\d.:]+, t TAG SEPARATOR , SORTABLE on 10.0.0.3/,
      /search index "j": missing on 10.0.0.3/,
      /search index "own": missing on 10.0.0.1/,
      /index alias "a": i on [\d.:]+, own on 10.0.0.3/,
      /index alias "b": missing on 10.0.0.3/,
      /5 differences/,
    ]);
    copy.say(main.follow);
    t.same(copy.say('FT.SEARCH a @t:{x} NOCONTENT'), [1, 'd']);
    for (const lines of [
      [create('k\xff'), 'FT.ALIASUPDATE a j', 'FT.DROPINDEX i'],
      ['FT.ALIASDEL a', 'FT.DROPINDEX j DD'],
      ['MULTI', 'FLUSHALL', create('new'), 'HSET e t x', 'EXEC'],
    ]) {
      main.say(...lines);
      t.match(await run('compare', main.address, copy.address), /^0 .*no difference/);
    }
    t.same(copy.say('REPLICAOF NO ONE', 'FT.SEARCH new * NOCONTENT'), [1, 'e']);
  },
);

t.test(
  'a source sends its indexes on reaching level 4, and a standby below halts until then',
  async (t) => {
    const [main, copy] = pair(2, [LEVEL_3, LEVEL_3]);
    main.say(create('i'));
    copy.say(main.follow);
    main.say('FT.ALIASADD a i');
    t.same(copy.say('FT._LIST'), []);
    main.say('CONFIG SET raft.max-feature-level 0');
    t.match(copy.say('INFO replication'), /halted.*needs feature level 4/s);
    copy.say('CONFIG SET raft.max-feature-level 0');
    copy.say(main.follow);
    t.same(copy.say('FT.ALIASLIST i'), ['a']);
    t.match(copy.say('INFO replication'), /source_sync_full:1\r/);
  },
);

t.test("a Redis's indexes come and go, and those that were made here stay", async (t) => {
  const { source, ask, caughtUp } = following(3);
  const list = (): unknown => {
    caughtUp();
    return ask(['FT._LIST'])[0];
  };
  const resync = (file: Buffer, id: string): void => {
    Object.assign(source, { file, id: id.repeat(40), fileOffset: source.offset });
    source.disconnect();
    source.write(['SET', 'k', 'v']);
  };
  caughtUp();
  ask(words('REPLICAOF NO ONE FORCE'));
  resync(rediSearchFile(26, savedIndex('saved')), 'b');
  ask(words(create('own')), ['REPLICAOF', source.host, '6379']);
  t.same(list(), ['own', 'saved']);
  resync(new Dataset([['SET', 'k', 'v']]).rdb(), 'c');
  t.same(list(), ['own']);
  const lines = [
    '_FT._CREATEIFNX i SCHEMA t TAG',
    '_FT._ALIASADDIFNX a i',
    'FT._ALTERIFNX a SCHEMA ADD n NUMERIC',
  ];
  source.write(...[...lines, ...lines.slice(1), 'HSET d n 1'].map(words));
  t.same(
    [list(), ...ask(['FT.SEARCH', 'a', '@n:[1 1]', 'NOCONTENT'])],
    [
      ['i', 'own'],
      [1, 'd'],
    ],
  );
  source.write(['FLUSHALL']);
  t.same(list(), ['own']);
});

t.test('what balsa lacks halts the stream, and only indexes can be passed over', async (t) => {
  const { cluster, source, ask, caughtUp, info } = following(4);
  caughtUp();
  source.write(
    words('_FT._CREATEIFNX i SCHEMA t TEXT PHONETIC dm:en'),
    words('SET k v'),
    words('FT.SUGADD s hello 1'),
  );
  pass(cluster, 500);
  t.match(info(), /halted.*PHONETIC.*set replica-search-indexes no/s);
  t.match(ask(words('GET k'), words('REPLICAOF NO ONE')), [null, 'ERR']);
  ask(words('CONFIG SET replica-search-indexes no'), ['REPLICAOF', source.host, '6379']);
  pass(cluster, 2000);
  t.match(info(), /halted.*"FT.SUGADD" on "s".*SKIP-UNSUPPORTED/s);
  t.same(ask(words('GET k')), ['v']);
});

t.test(
  'an export restores its indexes in all groups, and an aborted import changes none',
  async (t) => {
    const s = sharded(5, [1, 1]);
    const { run, machine } = adminOn(s.groups[0]);
    const to = addressOf(s.leader(0));
    const say = (line: string): unknown => s.must(s.leader(0), ...words(line));
    const lists = (): string[] => {
      s.pass(3000);
      return [0, 1].map((i) => s.must(s.leader(i), 'FT._LIST').join());
    };
    for (const line of [
      create('i'),
      'FT.ALIASADD a i',
      'HSET b t x',
      'SCRIPT LOAD return',
      'ACL SETUSER u',
    ])
      say(line);
    t.match(
      await run('export', '--from', to, 'file'),
      /^0 .*leaves out users \(\d\), loaded scripts \(1\).*only balsa/s,
    );
    for (const line of ['FT.DROPINDEX i', create('later'), 'RAFT.LOAD BEGIN x REPLACE']) say(line);
    say(
      'RAFT.LOAD PIECE x 0 10 \xc9\x08complete\x00\xc9\x0esearch:index:x\x14["SCHEMA","t","TAG"]',
    );
    t.match(await run('import', '--to', to, '--abort'), /^0/);
    t.same(lists(), ['later', 'later']);
    put(machine.world.files, 'plain', aof(words('SET b v')));
    t.match(await run('import', '--to', to, '--replace', 'plain'), /^0/);
    t.same(lists(), ['later', 'later']);
    t.match(await run('import', '--to', to, '--replace', 'file'), /^0 .*1 search index/);
    t.same(
      [lists(), say('FT.SEARCH a * NOCONTENT')],
      [
        ['i', 'i'],
        [1, 'b'],
      ],
    );
    t.match(await run('compare', to, addressOf(s.leader(1))), /^0/);
  },
);

t.test('a new cluster takes the indexes of the file that it starts with', async (t) => {
  const cluster = new SimCluster(new Simulation({ seed: 6 }), 2, [
    '--raft.peers',
    'node1:6379,node2:6379',
  ]);
  put(cluster.node(0).machine.world.files, 'dump.rdb', rediSearchFile(26, savedIndex('saved')));
  pass(cluster, 8000);
  t.same(cluster.ask(cluster.client(), ['FT._LIST']), ['saved']);
});

t.test(
  'a standby takes the options of level 5, and its temporary index waits for the cut-over',
  async (t) => {
    const [main, copy] = pair(9);
    const found = (index: string) => copy.say(`FT.SEARCH ${index} * NOCONTENT`);
    main.say('HSET old t x', 'FT.CREATE filed SKIPINITIALSCAN FILTER @t=="x" SCHEMA t TAG');
    copy.say(main.follow);
    main.say('FT.CREATE streamed SKIPINITIALSCAN SCHEMA t TAG', 'HSET new t y');
    t.same(
      [found('filed'), found('streamed')],
      [
        [1, 'old'],
        [1, 'new'],
      ],
    );
    main.say('FT.CREATE brief PREFIX 1 new TEMPORARY 4 SCHEMA t TAG');
    for (let i = 0; i < 5; i++) main.say('FT.INFO brief');
    t.equal(copy.say('REPLICAOF NO ONE', 'EXISTS new'), 1);
    pass(copy.cluster, 3000);
    t.same(copy.say('KEYS *'), ['old']);
  },
);

t.test('a standby at level 4 halts at an option of level 5, before it is in its log', async (t) => {
  const [main, copy] = pair(10, [[], ['--raft.max-feature-level', '4']]);
  copy.say(main.follow);
  main.say('FT.CREATE i TEMPORARY 60 SCHEMA t TAG');
  t.match(copy.say('INFO replication'), /halted.*cannot run.*TEMPORARY/s);
});

t.test(
  'with SKIP-UNSUPPORTED, an index that balsa lacks costs only itself, and is listed',
  async (t) => {
    const { cluster, source, ask, caughtUp, info } = following(11);
    caughtUp();
    const odd = savedIndex('filed').with(-5, 99);
    source.file = rediSearchFile(26, odd, savedIndex('plain'));
    ask(['REPLICAOF', 'NO', 'ONE'], ['REPLICAOF', source.host, '6379', 'SKIP-UNSUPPORTED']);
    pass(cluster, 3000);
    source.write(
      ...[
        '_FT._CREATEIFNX streamed LANGUAGE klingon SCHEMA t TEXT',
        '_FT._CREATEIFNX dropped SCHEMA t GEOSHAPE',
        '_FT._DROPINDEXIFX dropped _FORCEKEEPDOCS',
        '_FT._CREATEIFNX altered SCHEMA t TAG',
        '_FT._ALTERIFNX altered SCHEMA ADD u TEXT PHONETIC dm:en',
        '_FT._CREATEIFNX filtered FILTER @t=="x" SCHEMA t TAG',
        'HSET k t x',
      ].map(words),
    );
    pass(cluster, 500);
    t.notMatch(info(), /halted/);
    t.same(ask(words('FT._LIST'), words('FT.SEARCH filtered * NOCONTENT')), [
      ['filtered', 'plain'],
      [1, 'k'],
    ]);
    t.same(
      ask(['RAFT.LOAD', 'SKIPPED'])[0]
        .map(([, name]) => name)
        .sort(),
      ['altered', 'filed', 'streamed'],
    );
  },
);
