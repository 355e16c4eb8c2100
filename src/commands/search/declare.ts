import {
  type FeatureLevel,
  FOURTH_LEVEL,
  NEWEST_LEVEL,
  THIRD_LEVEL,
} from '../../base/feature-level.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { refuse, replying } from '../../search/errors.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';

/** Both functions may throw a `SearchError`. */
interface Declaration<Request>
  extends Omit<DataCommand, 'group' | 'parse' | 'run' | 'blocking' | 'refusal'> {
  refusal?(request: Request, level: FeatureLevel): ErrorReply | null;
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

const OLDER_LEVELS: readonly FeatureLevel[] = [FOURTH_LEVEL, THIRD_LEVEL];

/** The request of a command that each feature level reads by its own rules. */
export class ByLevel<Request extends IndexRequest> implements IndexRequest {
  readonly index: string;
  readonly timeout: number;
  readonly #newest: Request | ErrorReply;
  readonly #read: (level: FeatureLevel) => Request;

  constructor(read: (level: FeatureLevel) => Request) {
    this.#read = read;
    this.#newest = replying(() => read(NEWEST_LEVEL));
    let known = this.#newest;
    for (const level of OLDER_LEVELS) if (isError(known)) known = this.at(level);
    this.index = isError(known) ? '' : known.index;
    this.timeout = isError(known) ? 0 : (known.timeout ?? 0);
  }

  at(level: FeatureLevel): Request | ErrorReply {
    return level < NEWEST_LEVEL ? replying(() => this.#read(level)) : this.#newest;
  }

  /** The error that all levels agree on, or null. */
  get error(): ErrorReply | null {
    const newest = this.#newest;
    if (!isError(newest)) return null;
    const agrees = (old: Request | ErrorReply): boolean => isError(old) && old.text === newest.text;
    return OLDER_LEVELS.every((level) => agrees(this.at(level))) ? newest : null;
  }
}

/** What the requests of commands on an index have in common. */
export interface IndexRequest {
  readonly index: string;
  /** Milliseconds that it may wait for the index to be built; 0: as long as any command waits. */
  readonly timeout?: number;
}

interface LevelledDeclaration<Request> extends Omit<Declaration<Request>, 'read'> {
  read(words: readonly string[], level: FeatureLevel): Request;
}

export function levelledCommand<Request extends IndexRequest>({
  read,
  run,
  ...facts
}: LevelledDeclaration<Request>): DataCommand {
  return searchCommand<ByLevel<Request>>({
    ...facts,
    read(words) {
      const request = new ByLevel((level) => read(words, level));
      const { error } = request;
      return error === null ? request : refuse(error.text);
    },
    // A node of an earlier release ends at an entry that it cannot parse.
    refusal(request, level) {
      const present = request.at(level);
      return isError(present) ? present : null;
    },
    run(context, request) {
      const present = request.at(context.keyspace.level);
      return isError(present) ? present : run(context, present);
    },
  });
}
