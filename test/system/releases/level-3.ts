/** What releases store from feature level 3 on. */
import type { Words } from '../../conformance/generator.ts';
import { lines, times } from './dataset.ts';

export interface Additions {
  /** For the snapshot, and for the log after it. */
  readonly data: readonly Words[];
  readonly changes: readonly Words[];
  /** For a script that records each reply and charge. */
  readonly recorded: readonly Words[];
  /** They show what is not a key. */
  readonly probes: readonly Words[];
}

function document(items: number): string {
  const list = times(items, (id) => ({ id, tag: `t${id % 3}` }));
  return JSON.stringify({ name: 'fir', n: items, on: true, none: null, v: [items, 0.5], list });
}

function edits(json: string, bloom: string): Words[] {
  return lines(`
    JSON.SET ${json} $.more {"big":12345678901234567890,"e":1e2,"u":"\\u00e9"} NX
    JSON.MERGE ${json} $ {"none":null,"more":{"x":[]}}
    JSON.MSET ${json} $.more.y 1
    JSON.NUMINCRBY ${json} $.n 0.1
    JSON.NUMMULTBY ${json} .n 3
    JSON.STRAPPEND ${json} $.name "s"
    JSON.TOGGLE ${json} $.on
    JSON.ARRAPPEND ${json} $.more.x 1 2 3 4
    JSON.ARRINSERT ${json} $.list 1 null
    JSON.ARRPOP ${json} $.list
    JSON.ARRTRIM ${json} $.more.x 1 2
    JSON.DEL ${json} $.list[?(@.id==2)]
    JSON.CLEAR ${json} $.list[0]
    BF.ADD ${bloom} late
    BF.INSERT ${bloom} NOCREATE ITEMS x y z`);
}

export const LEVEL_3: Additions = {
  data: [
    ...lines(`
      FT.CREATE hashes ON HASH PREFIX 1 hash: SCHEMA m0 TAG m1 TEXT sum NUMERIC SORTABLE
      FT.CREATE documents ON JSON PREFIX 1 json: SCHEMA $.n AS n NUMERIC $.v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2
      JSON.SET json:small $ ${document(4)}
      JSON.SET json:large $ ${document(900)}
      BF.RESERVE bloom:small 0.01 4 EXPANSION 3
      BF.RESERVE bloom:large 0.001 20000 NONSCALING
      XNACK stream:small busy FAIL IDS 1 3-0
      XNACK stream:large busy FATAL IDS 2 3-0 9-0`),
    ...['small', 'large'].map((size) => ['BF.MADD', `bloom:${size}`, ...times(30, String)]),
  ],
  changes: [
    ...['small', 'large'].flatMap((size) => edits(`json:${size}`, `bloom:${size}`)),
    ...lines(`
      FT.CREATE later ON JSON PREFIX 1 json: SCHEMA $.name AS name TAG
      CONFIG SET bf-initial-size 7
      BF.ADD bloom:by-setting a
      XNACK stream:large busy SILENT IDS 1 20-0
      INCREX key:20 BYINT 50 UBOUND 60 SATURATE EX 5000000000
      DELIFEQ key:21 21`),
  ],
  recorded: [4, 900].flatMap((items) => [
    ['JSON.SET', 'j', '$', document(items)],
    ['BF.RESERVE', 'b', '0.01', `${items}`],
    ...edits('j', 'b'),
    ...['GET', 'MGET', 'TYPE', 'STRLEN', 'ARRLEN', 'OBJLEN', 'OBJKEYS', 'RESP'].flatMap((name) =>
      ['$..*', '.more', '$.list[?(@.tag=~"t[12]")]', '.absent', '$['].map((path) => [
        `JSON.${name}`,
        'j',
        path,
      ]),
    ),
    ...lines(`
      JSON.ARRINDEX j $.more.x 3
      JSON.SET j $ {
      BF.MADD b 1 2 3 4 5
      BF.MEXISTS b x absent
      BF.CARD b
      BF.INFO b
      BF.SCANDUMP b 0
      BF.ADD j x
      DUMP j
      DUMP b
      MEMORY USAGE j
      MEMORY USAGE b
      INCREX n BYFLOAT 0.5
      DELIFEQ n 0.5
      FLUSHDB`),
  ]),
  probes: [
    ...lines(`
      FT._LIST
      FT.SEARCH hashes @m0:{v0} NOCONTENT
      FT.SEARCH later @name:{firs} NOCONTENT`),
    ['FT.SEARCH', 'documents', '@n:[0 100]', 'NOCONTENT'],
    [
      ...['FT.SEARCH', 'documents', '*=>[KNN 1 @v $v]', 'NOCONTENT'],
      ...['PARAMS', '2', 'v', '\0'.repeat(8), 'DIALECT', '2'],
    ],
  ],
};
