import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { isError, type Reply, SimpleString } from '../../resp/reply.ts';
import { AggregateRequest } from '../../search/aggregate/request.ts';
import { noSuchIndex, refuse, replying } from '../../search/errors.ts';
import { explain } from '../../search/profile/explain.ts';
import type { QueryOptions } from '../../search/query/options.ts';
import { parseQuery } from '../../search/query/parser.ts';
import { SearchRequest } from '../../search/request.ts';
import type { DataCommand } from '../command.ts';
import { permittedIndex } from './access.ts';
import { searchCommand } from './declare.ts';
import { configure } from './settings.ts';

/** Tools pass on all arguments of the search or aggregation that they want explained. */
function queryIn(words: readonly string[]): QueryOptions {
  const search = replying(() => new SearchRequest(words));
  if (!isError(search)) return search.options;
  const aggregation = replying(() => new AggregateRequest(words));
  return isError(aggregation) ? refuse(search.text) : aggregation.query;
}

/** It needs only the definition, which every group has. */
function explainCommand(
  name: string,
  form: string,
  replyOf: (lines: string[]) => Reply,
): DataCommand {
  return searchCommand({
    name,
    kind: 'read',
    level: FIFTH_LEVEL,
    arity: -3,
    flags: ['readonly'],
    usesIndex: 'definition',
    since: '8.0.0',
    summary: `Returns the conditions that a query becomes, as ${form}.`,
    complexity: 'O(N) for a query of N bytes',
    syntax: 'index query [PARAMS count name value [name value ...]] [DIALECT dialect]',
    read: (words) => ({ command: name, index: words[0] ?? '', query: queryIn(words) }),
    run(context, use) {
      const { keyspace, budget } = context;
      const { schema } = permittedIndex(context, use) ?? refuse(noSuchIndex(use.index));
      configure(use.query, keyspace);
      return replyOf([...explain(parseQuery(schema, use.query, budget), budget), '']);
    },
  });
}

export const ftExplain: DataCommand = explainCommand('ft.explain', 'one text', (lines) =>
  lines.join('\n'),
);

export const ftExplainCli: DataCommand = explainCommand('ft.explaincli', 'lines', (lines) =>
  lines.map((line) => new SimpleString(line.replaceAll('\r', '\\r').replaceAll('\n', '\\n'))),
);
