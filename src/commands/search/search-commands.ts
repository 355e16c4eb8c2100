import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { Reply } from '../../resp/reply.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import { refuse } from '../../search/errors.ts';
import type { IndexRead } from '../../search/index-read.ts';
import type { Command, DataCommand, RunContext } from '../command.ts';
import { currentIndex, requireAllKeys } from './access.ts';
import { levelledCommand, searchCommand } from './declare.ts';
import {
  ftAliasAdd,
  ftAliasDel,
  ftAliasList,
  ftAliasUpdate,
  ftAlter,
  ftCreate,
  ftDropIndex,
  ftList,
} from './definition-commands.ts';
import { ftExplain, ftExplainCli } from './explain-commands.ts';
import { indexRead } from './reads.ts';
import { configure } from './settings.ts';

/** The facts that commands on the contents of an index share. */
const ON_CONTENTS = { kind: 'read', flags: ['readonly'], usesIndex: 'contents', run } as const;

/** On all keys. With several groups, the client's node runs the parts instead. */
function run(context: RunContext, read: IndexRead): Reply {
  requireAllKeys(context.keyspace, read.command.toUpperCase());
  const index = currentIndex(context, read) ?? refuse(read.unknownIndex);
  configure(read, context.keyspace);
  return indexesOf(context.keyspace).workspace.run(() => read.reply(index, context));
}

const ftSearch: DataCommand = levelledCommand({
  ...ON_CONTENTS,
  name: 'ft.search',
  arity: -3,
  since: '8.0.0',
  summary: 'Returns the documents of an index that match a query.',
  complexity: 'O(log N + M) for N documents, of which M match the most selective condition',
  syntax:
    'index query [NOCONTENT] [VERBATIM] [NOSTOPWORDS] [WITHSCORES] [WITHSORTKEYS] [FILTER field min max] [GEOFILTER field longitude latitude radius unit] [INKEYS count key [key ...]] [INFIELDS count field [field ...]] [RETURN count field [field ...]] [HIGHLIGHT [FIELDS count field [field ...]] [TAGS open close]] [SLOP slop] [INORDER] [LANGUAGE language] [SCORER scorer] [SORTBY field [ASC | DESC]] [LIMIT offset count] [TIMEOUT milliseconds] [PARAMS count name value [name value ...]] [DIALECT dialect]',
  read: (words, level) => indexRead('ft.search', words, level),
});

const ftAggregate: DataCommand = searchCommand({
  ...ON_CONTENTS,
  name: 'ft.aggregate',
  level: FOURTH_LEVEL,
  arity: -3,
  since: '8.0.0',
  summary: 'Groups, computes and sorts the values of the documents that match a query.',
  complexity: 'O(M log M) for M matches, and that of the steps for each',
  syntax:
    'index query [ADDSCORES] [LOAD count field [field ...]] [GROUPBY count property [property ...] [REDUCE function count arg [arg ...] [AS name] ...]] [SORTBY count property [ASC | DESC] ... [MAX count]] [APPLY expression AS name] [FILTER expression] [LIMIT offset count] [WITHCURSOR [COUNT count] [MAXIDLE milliseconds]] [PARAMS count name value [name value ...]] [DIALECT dialect]',
  read: (words) => indexRead('ft.aggregate', words),
});

const ftHybrid: DataCommand = searchCommand({
  ...ON_CONTENTS,
  name: 'ft.hybrid',
  level: FOURTH_LEVEL,
  arity: -7,
  since: '8.4.0',
  summary: 'Merges the best matches of a text query and of a vector query.',
  complexity: 'That of both queries',
  syntax:
    'index SEARCH query VSIM field parameter [KNN count K k | RANGE count RADIUS radius] [FILTER query] [COMBINE <RRF | LINEAR> count name value [name value ...]] [step ...] PARAMS count name value [name value ...]',
  read: (words) => indexRead('ft.hybrid', words),
});

const ftProfile: DataCommand = searchCommand({
  ...ON_CONTENTS,
  name: 'ft.profile',
  level: FIFTH_LEVEL,
  arity: -5,
  since: '8.0.0',
  summary: 'Runs a search, and adds the matches and times of its conditions and stages.',
  complexity: 'That of the search, and of each of its conditions alone',
  syntax: 'index <SEARCH | AGGREGATE | HYBRID> [LIMITED] QUERY query [arg ...]',
  read: (words) => indexRead('ft.profile', words),
});

const ftInfo: DataCommand = levelledCommand({
  ...ON_CONTENTS,
  name: 'ft.info',
  arity: 2,
  since: '8.0.0',
  summary: 'Returns the definition and size of an index, and why documents are kept out of it.',
  complexity: 'O(1), or O(N) for N documents if some are kept out',
  syntax: 'index',
  read: (words, level) => indexRead('ft.info', words, level),
});

const ftTagVals: DataCommand = searchCommand({
  ...ON_CONTENTS,
  name: 'ft.tagvals',
  level: FOURTH_LEVEL,
  arity: 3,
  categories: ['dangerous'],
  since: '8.0.0',
  summary: 'Returns the distinct tags of a field.',
  complexity: 'O(N) for N tags',
  syntax: 'index field',
  read: (words) => indexRead('ft.tagvals', words),
});

export const searchCommands: readonly Command[] = [
  ftCreate,
  ftAlter,
  ftSearch,
  ftAggregate,
  ftHybrid,
  ftProfile,
  ftExplain,
  ftExplainCli,
  ftInfo,
  ftTagVals,
  ftDropIndex,
  ftList,
  ftAliasAdd,
  ftAliasUpdate,
  ftAliasDel,
  ftAliasList,
];
