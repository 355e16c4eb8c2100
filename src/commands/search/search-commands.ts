import { noSuchIndex, refuse, UNKNOWN_INDEX } from '../../search/errors.ts';
import { countsOf, infoReply } from '../../search/info.ts';
import { Search } from '../../search/query/search.ts';
import { SearchRequest } from '../../search/request.ts';
import { pageOf, searchReply } from '../../search/results.ts';
import type { Command, DataCommand } from '../command.ts';
import { currentIndex, requireAllKeys } from './access.ts';
import { resolveIndex } from './catalog.ts';
import { searchCommand } from './declare.ts';
import {
  ftAliasAdd,
  ftAliasDel,
  ftAliasList,
  ftAliasUpdate,
  ftCreate,
  ftDropIndex,
  ftList,
} from './definition-commands.ts';

const ftSearch: DataCommand = searchCommand({
  name: 'ft.search',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  usesIndex: 'contents',
  since: '8.0.0',
  summary: 'Returns the documents of an index that match a query.',
  complexity: 'O(log N + M) for N documents, of which M match the most selective condition',
  syntax:
    'index query [NOCONTENT] [RETURN count field [field ...]] [SORTBY field [ASC | DESC]] [LIMIT offset count] [PARAMS count name value [name value ...]] [DIALECT dialect]',
  read: (words) => new SearchRequest(words),
  run(context, request) {
    requireAllKeys(context.keyspace, 'FT.SEARCH');
    const index = currentIndex(context, { command: 'ft.search', index: request.index });
    const search = new Search(index ?? refuse(noSuchIndex(request.index)), request, context);
    const results = search.results();
    return searchReply(request, results.total, pageOf(request, results).map(search.load));
  },
});

const ftInfo: DataCommand = searchCommand({
  name: 'ft.info',
  kind: 'read',
  arity: 2,
  flags: ['readonly'],
  usesIndex: 'contents',
  since: '8.0.0',
  summary: 'Returns the definition and size of an index.',
  complexity: 'O(1)',
  syntax: 'index',
  read: ([index = '']) => ({ command: 'ft.info', index }),
  run(context, use) {
    requireAllKeys(context.keyspace, 'FT.INFO');
    const index = currentIndex(context, use) ?? refuse(UNKNOWN_INDEX);
    return infoReply(
      resolveIndex(context.keyspace, use.index) ?? '',
      index.schema,
      countsOf(index, context.budget),
    );
  },
});

export const searchCommands: readonly Command[] = [
  ftCreate,
  ftSearch,
  ftInfo,
  ftDropIndex,
  ftList,
  ftAliasAdd,
  ftAliasUpdate,
  ftAliasDel,
  ftAliasList,
];
