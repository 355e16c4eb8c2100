import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Budget } from '../../budget/budget.ts';
import type { SearchLimits } from '../../keyspace/limits.ts';
import type { Reply } from '../../resp/reply.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { SearchContext } from '../context.ts';
import { excerpt } from '../errors.ts';
import type { IndexHead, IndexRead } from '../index-read.ts';
import { Matches } from '../query/matches.ts';
import type { QueryOptions } from '../query/options.ts';
import type { Schema } from '../schema.ts';
import { maximum } from '../settings.ts';
import { Pipeline, type PipelinePart } from './pipeline.ts';
import { Plan, type RowLimit } from './plan.ts';
import { Properties, SCORE } from './properties.ts';
import { malformed } from './reducers/accumulator.ts';
import { aggregateReply, rowReplies } from './reply.ts';
import { AggregateRequest } from './request.ts';
import type { Row, Run } from './row.ts';
import { DocumentRun, merging } from './runs.ts';

/** What a plan must know of the query. The merging node learns it from the groups, and parses no query. */
interface Yields {
  /** The names of its distances. */
  readonly distances: readonly string[];
  /** The K of a KNN query, and the name of the distance that it goes by. */
  readonly nearest: readonly [count: number, name: string] | null;
}

interface AggregatePart extends PipelinePart, Yields {
  /** For the samples that the merging node draws. */
  readonly seed: number;
}

/** One FT.AGGREGATE. */
export class Aggregation implements IndexRead<AggregatePart> {
  readonly command = 'ft.aggregate';
  readonly partSchema = 'aggregatePart';
  readonly index: string;
  readonly timeout: number;
  readonly queries: readonly QueryOptions[];
  readonly unknownIndex: string;
  readonly #request: AggregateRequest;
  #rows: RowLimit | null = null;

  constructor(words: readonly string[]) {
    const request = new AggregateRequest(words);
    if (request.addsScores) request.query.scores = 'shown';
    this.#request = request;
    this.index = request.index;
    this.timeout = request.query.timeout;
    this.queries = [request.query];
    this.unknownIndex = `No such index ${excerpt(request.index)}`;
  }

  configure(settings: SearchLimits): void {
    this.#request.query.configure(settings);
    this.#rows = { most: maximum(settings.searchMaxAggregateResults), settings };
  }

  reply(index: SearchIndex, context: SearchContext): Reply {
    const { plan, run, count } = this.#start(index, context);
    const pipeline = new Pipeline(plan, run, this.#request.countsFiltered);
    return this.#reply(pipeline.whole(run.rows(), count), pipeline, plan, run);
  }

  part(index: SearchIndex, context: SearchContext): AggregatePart {
    const { plan, run, count, yields } = this.#start(index, context);
    const part = new Pipeline(plan, run, this.#request.countsFiltered).part(run.rows(), count);
    return { ...part, ...yields, seed: run.random.uint32() };
  }

  merge({ schema }: IndexHead, parts: readonly AggregatePart[]): Reply {
    const first = parts[0] ?? malformed();
    return merging(first.seed, (run) => {
      const plan = this.#plan(schema, first, run.meter.budget);
      const pipeline = new Pipeline(plan, run, this.#request.countsFiltered);
      return this.#reply(pipeline.merge(parts), pipeline, plan, run);
    });
  }

  #start(
    index: SearchIndex,
    context: SearchContext,
  ): { plan: Plan; run: DocumentRun; count: number; yields: Yields } {
    const { query, countsFiltered } = this.#request;
    const matches = new Matches(index, query, context);
    const { distances, nearest } = matches.query;
    const yields: Yields = {
      distances: distances.map(({ name }) => name),
      nearest: nearest && [nearest.count, nearest.distance.name],
    };
    const plan = this.#plan(index.schema, yields, context.budget);
    const all = matches.documents;
    const wanted = countsFiltered ? all.length : plan.rowsRead;
    const least = countsFiltered ? all.length : Math.min(all.length, plan.leastRowsRead);
    context.budget.expect(least * plan.stepsPerRow);
    const some = wanted < all.length ? Int32Array.from(matches.first(all, null, wanted)) : all;
    const source = { matches, documents: matches.inWrittenOrder(some), dialect: query.dialect };
    return { plan, run: new DocumentRun(source, plan.inputs, context), count: all.length, yields };
  }

  #plan(schema: Schema, { distances, nearest }: Yields, budget: Budget): Plan {
    const properties = new Properties(schema);
    for (const name of distances) properties.define(name, { kind: 'distance', name });
    if (this.#request.addsScores) properties.define(SCORE, { kind: 'score' });
    const plan = new Plan(properties);
    if (nearest !== null) {
      const [limit, name] = nearest;
      // From feature level 5 on the order of writing breaks ties. The slot stays, for groups that are behind.
      const tie = properties.hidden(schema.level < FIFTH_LEVEL ? { kind: 'key' } : null);
      const slots = [properties.slotOf(name), tie];
      const keys = slots.map((slot) => ({ slot, direction: 1 }));
      plan.steps.push({ kind: 'arrange', keys, offset: 0, limit, isNearest: true });
    }
    plan.addAll(this.#request.steps, budget, this.#rows);
    if (this.#rows !== null && this.#request.cursor === null) plan.cutAt(this.#rows);
    return plan;
  }

  /** With a cursor, all rows are its last page. The client's node divides that, unless a script asks. */
  #reply(rows: Iterable<Row>, pipeline: Pipeline, { properties }: Plan, run: Run): Reply {
    const replies = rowReplies(rows, properties, run);
    const reply = aggregateReply(pipeline.total, replies);
    return this.#request.cursor === null ? reply : [reply, 0];
  }
}
