import type { Reply } from '../../resp/reply.ts';
import { replying } from '../../search/errors.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';

/** Both functions may throw a `SearchError`. */
interface Declaration<Request> extends Omit<DataCommand, 'group' | 'parse' | 'run' | 'blocking'> {
  /** Gets the arguments after the name. */
  read(words: readonly string[]): Request;
  run(context: RunContext, request: Request): Reply;
}

/** Replicas hear of definitions where these change: see `replication/notes.ts`. */
export function searchCommand<Request>({ read, run, ...facts }: Declaration<Request>): DataCommand {
  return dataCommand<Request>({
    effect: null,
    level: 3,
    ...facts,
    group: 'search',
    parse: (args) => replying(() => read(readStrings(args, 1))),
    run: (context, request) => replying(() => run(context, request)),
  });
}
