import t from 'tap';
import { indexOf } from '../../../../src/features/http/data/indexes.ts';
import { type Plain, replyOf } from './replies.ts';

const withErrors = (count: number, reason: string, key: string): Plain => [
  'Index Errors',
  ['indexing failures', count, 'last indexing error', reason, 'last indexing error key', key],
];

t.test('the last failure is read from Index Errors', async (t) => {
  t.has(indexOf(replyOf(withErrors(2, 'Invalid numeric value', 'a:\xff'))), {
    failures: 2,
    lastFailure: { key: 'a:\\xff', reason: 'Invalid numeric value' },
  });
  t.has(indexOf(replyOf(withErrors(0, 'N/A', 'N/A'))), { failures: 0, lastFailure: null });
});

t.test('figures may be strings, and what is missing is null', async (t) => {
  t.has(indexOf(replyOf(['hash_indexing_failures', '3', 'total_index_memory_sz_mb', '0.5'])), {
    failures: 3,
    bytes: 524_288,
    documents: null,
    filter: null,
    lastFailure: null,
  });
});

t.test("a field's options keep their order, and an empty one is visible", async (t) => {
  const field = [
    'identifier',
    '$.a',
    'attribute',
    'type',
    'type',
    'TAG',
    'SEPARATOR',
    '',
    'SORTABLE',
  ];
  t.same(indexOf(replyOf(['attributes', [field]])).fields, [
    { name: 'type', identifier: '$.a', type: 'TAG', options: 'SEPARATOR "" SORTABLE' },
  ]);
});
