import type { Budget } from '../../budget/budget.ts';
import type { SearchLimits } from '../../keyspace/limits.ts';
import { DoubleReply, type Reply } from '../../resp/reply.ts';
import { Pipeline } from '../aggregate/pipeline.ts';
import { Plan, type RowLimit } from '../aggregate/plan.ts';
import { KEY, Properties, SCORE } from '../aggregate/properties.ts';
import { malformed } from '../aggregate/reducers/accumulator.ts';
import { rowReplies } from '../aggregate/reply.ts';
import type { Row, Run } from '../aggregate/row.ts';
import { DocumentRun, merging } from '../aggregate/runs.ts';
import { ROW_BYTES } from '../aggregate/sorting.ts';
import type { StepSyntax } from '../aggregate/steps.ts';
import { receiveRows, sendRows, type WireRow, WireWriter } from '../aggregate/wire.ts';
import type { SearchIndex } from '../contents/search-index.ts';
import type { SearchContext } from '../context.ts';
import { excerpt, refuse } from '../errors.ts';
import type { IndexHead, IndexRead } from '../index-read.ts';
import { Matches } from '../query/matches.ts';
import type { QueryOptions } from '../query/options.ts';
import { namedValues } from '../results.ts';
import type { Schema } from '../schema.ts';
import { maximum } from '../settings.ts';
import type { VectorShape } from '../vectors.ts';
import { type Candidates, fuse, type ScoreSlots } from './fusion.ts';
import { HybridRequest } from './request.ts';

const SLOT_BYTES = 16;

/** The best rows of both queries in one group. */
interface HybridPart {
  readonly text: readonly WireRow[];
  readonly vector: readonly WireRow[];
  /** For the samples that the merging node draws. */
  readonly seed: number;
  /** Milliseconds that the group has searched. Older releases do not tell. */
  readonly time?: number;
}

/** Returns what tells the milliseconds from now on: 0 in a log entry, whose reply all nodes compute. */
function stopwatchOf({ clock = () => 0 }: SearchContext): () => number {
  const start = clock();
  return () => clock() - start;
}

interface HybridPlan {
  readonly plan: Plan;
  readonly slots: ScoreSlots;
  readonly metric: VectorShape['metric'];
}

function isLoad({ kind }: StepSyntax): boolean {
  return kind === 'load' || kind === 'load-all';
}

/** One FT.HYBRID. Ranks are those among all groups, so only the merging node can fuse, and run the steps. */
export class HybridSearch implements IndexRead<HybridPart> {
  readonly command = 'ft.hybrid';
  readonly partSchema = 'hybridPart';
  readonly index: string;
  readonly timeout: number;
  readonly queries: readonly QueryOptions[];
  readonly unknownIndex: string;
  readonly #request: HybridRequest;
  #rows: RowLimit | null = null;

  constructor(words: readonly string[]) {
    const request = new HybridRequest(words);
    request.text.scores = 'shown';
    // As in Redis, LOAD counts wherever it stands. The sort keeps the order of the other steps.
    request.steps.list.sort((a, b) => Number(isLoad(b)) - Number(isLoad(a)));
    this.#request = request;
    this.index = request.index;
    this.timeout = request.text.timeout;
    this.queries = [request.text, request.vector];
    this.unknownIndex = `No such index ${excerpt(request.index)}`;
  }

  configure(settings: SearchLimits): void {
    for (const query of this.queries) query.configure(settings);
    this.#rows = { most: maximum(settings.searchMaxSearchResults), settings };
  }

  reply(index: SearchIndex, context: SearchContext): Reply {
    const elapsed = stopwatchOf(context);
    const planned = this.#plan(index.schema, context.budget);
    const { run, candidates } = this.#search(index, planned, context);
    return this.#reply(planned, candidates, run, elapsed);
  }

  part(index: SearchIndex, context: SearchContext): HybridPart {
    const elapsed = stopwatchOf(context);
    const planned = this.#plan(index.schema, context.budget);
    const { run, candidates } = this.#search(index, planned, context);
    const writer = new WireWriter(run.meter);
    const send = (rows: Row[]): WireRow[] =>
      sendRows(rows, planned.plan.inputs.length, run, writer);
    return {
      text: send(candidates.text),
      vector: send(candidates.vector),
      seed: run.random.uint32(),
      time: elapsed(),
    };
  }

  merge({ schema }: IndexHead, parts: readonly HybridPart[]): Reply {
    return merging(parts[0]?.seed ?? malformed(), (run) => {
      const received = (query: keyof Candidates): Row[] =>
        parts.flatMap((part) => receiveRows(part[query], run.meter));
      const candidates = { text: received('text'), vector: received('vector') };
      const slowest = (): number => Math.max(...parts.map(({ time = 0 }) => time));
      return this.#reply(this.#plan(schema, run.meter.budget), candidates, run, slowest);
    });
  }

  #plan(schema: Schema, budget: Budget): HybridPlan {
    const { steps, scoreNames, vectorField } = this.#request;
    const { metric } =
      schema.fields.get(vectorField)?.vector ??
      refuse(`Expected a VECTOR field \`${excerpt(vectorField)}\``);
    const properties = new Properties(schema);
    const slotNamed = (name: string | undefined): number =>
      name === undefined ? properties.hidden(null) : properties.define(name);
    const loadsNothing = !steps.list.some(isLoad);
    const showsScore =
      loadsNothing ||
      steps.list.some(
        (step) => step.kind === 'load' && step.fields.some(([, name]) => name === SCORE),
      );
    const text = slotNamed(scoreNames.text);
    if (loadsNothing) properties.load(KEY, KEY);
    const combined = slotNamed(scoreNames.combined ?? (showsScore ? SCORE : undefined));
    const vector = slotNamed(scoreNames.vector);
    const slots = { text, combined, vector, distance: properties.hidden(null) };
    const plan = new Plan(properties);
    plan.addAll(steps, budget, this.#rows);
    if (this.#rows !== null) plan.cutAt(this.#rows);
    return { plan, slots, metric };
  }

  #search(
    index: SearchIndex,
    { plan, slots }: HybridPlan,
    context: SearchContext,
  ): { run: Run; candidates: Candidates } {
    const request = this.#request;
    const matches = new Matches(index, request.text, context);
    const near = new Matches(index, request.vector, context);
    const [distance, ...others] = near.query.distances;
    if (distance === undefined || others.length + matches.query.distances.length > 0)
      return refuse('Vector expressions are not allowed in FT.HYBRID SEARCH or FILTER');
    const ranks = matches.scores(matches.documents).map((score) => -score);
    const best = matches.inWrittenOrder(
      Int32Array.from(matches.first(matches.documents, ranks, request.window)),
    );
    const distances = near.distances(distance, near.documents);
    const nearest = near.inWrittenOrder(
      Int32Array.from(near.first(near.documents, distances, request.vectorWindow)),
    );
    const documents = Int32Array.from([...best, ...nearest]);
    context.budget.put(documents.length, ROW_BYTES + SLOT_BYTES * plan.inputs.length);
    const run = new DocumentRun({ matches, documents, dialect: 2 }, plan.inputs, context);
    const rows = Array.from(run.rows(), (row) => ({ ...row, key: run.meter.keep(row.key) }));
    const scored = (some: Row[], slot: number, numbers: Float64Array): Row[] => {
      for (const [i, row] of some.entries()) row.cells[slot] = numbers[i];
      return some;
    };
    const text = scored(rows.slice(0, best.length), slots.text, matches.scores(best));
    const vector = scored(
      rows.slice(best.length),
      slots.distance,
      near.distances(distance, nearest),
    );
    return { run, candidates: { text, vector } };
  }

  #reply(planned: HybridPlan, candidates: Candidates, run: Run, elapsed: () => number): Reply {
    const fused = fuse(this.#request, candidates, planned, run.meter);
    const pipeline = new Pipeline(planned.plan, run, true);
    const rows = pipeline.whole(pipeline.listed(fused), fused.length);
    const results = rowReplies(rows, planned.plan.properties, run);
    const total = pipeline.total;
    return namedValues({
      total_results: total,
      results,
      warnings: [],
      execution_time: new DoubleReply(Math.round(elapsed() * 1e6) / 1e6),
    });
  }
}
