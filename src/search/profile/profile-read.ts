import type { SchemaName } from '../../base/peer-json/read.ts';
import type { SearchLimits } from '../../keyspace/limits.ts';
import { MapReply, ProtocolReply, type Reply, SimpleString } from '../../resp/reply.ts';
import { Aggregation } from '../aggregate/aggregation.ts';
import { malformed } from '../aggregate/reducers/accumulator.ts';
import { AggregateRequest } from '../aggregate/request.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { SearchContext } from '../context.ts';
import { refuse } from '../errors.ts';
import { HybridSearch } from '../hybrid/hybrid-search.ts';
import type { IndexHead, IndexRead } from '../index-read.ts';
import type { QueryOptions } from '../query/options.ts';
import { namedValues } from '../results.ts';
import { SearchRead } from '../search-read.ts';
import { Words } from '../words.ts';
import { conditionsOf } from './conditions.ts';
import { Recorder } from './recorder.ts';
import { type Profile, profileReply } from './reply.ts';

interface ProfilePart {
  readonly profile?: Profile;
}

function readOf(kind: string, words: readonly string[]): IndexRead {
  if (kind === 'SEARCH') return new SearchRead(words);
  if (kind === 'HYBRID') return new HybridSearch(words);
  if (new AggregateRequest(words).cursor !== null) refuse('FT.PROFILE does not support cursor');
  return new Aggregation(words);
}

/** FT.PROFILE: another read, and what each group has done for it. */
export class ProfileRead implements IndexRead<ProfilePart> {
  readonly command = 'ft.profile';
  readonly index: string;
  readonly timeout: number;
  readonly queries: readonly QueryOptions[];
  readonly unknownIndex: string;
  readonly partSchema: SchemaName;
  readonly #read: IndexRead;
  readonly #isLimited: boolean;

  constructor(given: readonly string[]) {
    const words = new Words(given);
    this.index = words.next('the index');
    const kind =
      words.option('SEARCH', 'AGGREGATE', 'HYBRID') ??
      refuse('No `SEARCH`, `AGGREGATE`, or `HYBRID` provided');
    this.#isLimited = words.option('LIMITED') !== undefined;
    if (!words.option('QUERY')) refuse('The QUERY keyword is expected');
    const read = readOf(kind, [this.index, ...words.take('QUERY', words.left)]);
    this.#read = read;
    this.timeout = read.timeout;
    this.queries = read.queries;
    this.unknownIndex = read.unknownIndex;
    this.partSchema = read.partSchema;
  }

  configure(settings: SearchLimits): void {
    this.#read.configure?.(settings);
  }

  reply(index: SearchIndex, context: SearchContext): Reply {
    const [result, profile] = this.#measure(context, (inner) => this.#read.reply(index, inner));
    return joined(result, [profile]);
  }

  part(index: SearchIndex, context: SearchContext): ProfilePart {
    const [part, profile] = this.#measure(context, (inner) => this.#read.part(index, inner));
    return { ...part, profile };
  }

  merge(head: IndexHead, parts: readonly ProfilePart[]): Reply {
    return joined(
      this.#read.merge(head, parts),
      parts.map(({ profile }) => profile ?? malformed()),
    );
  }

  #measure<T>(context: SearchContext, work: (context: SearchContext) => T): [T, Profile] {
    const { keyspace, budget, clock } = context;
    const recorder = new Recorder(clock ?? (() => 0));
    const start = recorder.now();
    const result = work({ keyspace, budget, recorder, random: () => context.random() });
    const time = clock === undefined ? null : recorder.now() - start;
    const queries = recorder.queries.map((one) => conditionsOf(one, this.#isLimited, recorder.now));
    return [result, { time, queries, stages: recorder.stages }];
  }
}

/** The reply of FT.HYBRID is a map in both protocols, and the profile is added to that. */
function joined(result: Reply, profiles: readonly Profile[]): Reply {
  const profile = profileReply(profiles);
  if (result instanceof MapReply)
    return new ProtocolReply(
      [...result.pairs.flat(), profile],
      new MapReply([...result.pairs, [new SimpleString('Profile'), profile]]),
    );
  return new ProtocolReply([result, profile], namedValues({ Results: result, Profile: profile }));
}
