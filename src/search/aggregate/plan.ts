import { unreachable } from '../../base/assert.ts';
import type { Budget } from '../../budget/budget.ts';
import type { SearchLimits } from '../../keyspace/limits.ts';
import { excerpt, refuse } from '../errors.ts';
import { limitedCount, MOST_RESULTS } from '../settings.ts';
import { compile, type Evaluator, leastSteps } from './expression/evaluator.ts';
import { type GroupStep, REDUCE_STEPS } from './grouping.ts';
import { type Input, Properties } from './properties.ts';
import { readReducer } from './reducers/reducers.ts';
import type { SortKey } from './sorting.ts';
import type { ArrangeSyntax, StepSyntax, Steps } from './steps.ts';

/** SORTBY keeps so many rows unless MAX or LIMIT says otherwise. */
const SORTED_ROWS = 10;
/** What parsing and planning take for each byte of the steps. */
const STEPS_PER_BYTE = 600;
const BYTES_PER_BYTE = 100;

export interface ArrangeStep {
  readonly kind: 'arrange';
  /** With none, the rows keep their order. */
  readonly keys: readonly SortKey[];
  readonly offset: number;
  readonly limit: number;
  /** It picks the K nearest, and only these count as matches. */
  readonly isNearest?: boolean;
}

export type Step =
  | { readonly kind: 'apply'; readonly evaluate: Evaluator; readonly slot: number }
  | { readonly kind: 'filter'; readonly evaluate: Evaluator }
  | GroupStep
  | ArrangeStep;

/** What the settings allow a command. */
export interface RowLimit {
  readonly most: number;
  readonly settings: SearchLimits;
}

/** The steps of an aggregation, with slots in place of names. It depends on the schema, but not on data. */
export class Plan {
  readonly steps: Step[] = [];
  /** The slots of the rows that come from documents. */
  readonly inputs: readonly (Input | null)[];
  /** The properties of the rows that the steps so far return. */
  properties: Properties;
  /** The least work for each row that is read, up to the first step that may drop or merge rows. */
  stepsPerRow = 0;

  /** `properties` has what the query itself yields, such as scores and distances. */
  constructor(properties: Properties) {
    this.properties = properties;
    this.inputs = properties.inputs;
  }

  /** How many of the first matches the steps ask for at most. */
  get rowsRead(): number {
    return rowsTakenBy(this.steps.find(({ kind }) => kind !== 'apply'));
  }

  /** How many of the first matches they ask for at least. A FILTER may let all of them pass. */
  get leastRowsRead(): number {
    return rowsTakenBy(this.steps.find(({ kind }) => kind !== 'apply' && kind !== 'filter'));
  }

  addAll({ list, isCountOnly, bytes }: Steps, budget: Budget, rows: RowLimit | null): void {
    budget.spendSteps(bytes * STEPS_PER_BYTE);
    budget.spendBytes(bytes * BYTES_PER_BYTE);
    for (const step of list) {
      if (step.kind !== 'arrange') this.#add(step);
      else if (isCountOnly) this.steps.push({ kind: 'arrange', keys: [], offset: 0, limit: 0 });
      else this.#arrange(step, rows);
    }
  }

  /** Ends the result after so many rows. */
  cutAt({ most }: RowLimit): void {
    if (most < MOST_RESULTS) this.steps.push({ kind: 'arrange', keys: [], offset: 0, limit: most });
  }

  #add(step: Exclude<StepSyntax, ArrangeSyntax>): void {
    const { properties, steps } = this;
    if (steps.every(({ kind }) => kind === 'apply')) {
      if ('expression' in step) this.stepsPerRow += leastSteps(step.expression);
      else if (step.kind === 'group') this.stepsPerRow += step.reducers.length * REDUCE_STEPS;
    }
    switch (step.kind) {
      case 'load':
        for (const [source, name] of step.fields) properties.load(source, name);
        break;
      case 'load-all':
        properties.loadAll();
        break;
      case 'apply': {
        const evaluate = compile(step.expression, properties);
        steps.push({ kind: 'apply', evaluate, slot: properties.bind(step.name) });
        break;
      }
      case 'filter':
        steps.push({ kind: 'filter', evaluate: compile(step.expression, properties) });
        break;
      case 'group':
        this.#group(step);
        break;
      default:
        unreachable(step);
    }
  }

  #group(step: Extract<StepSyntax, { kind: 'group' }>): void {
    const before = this.properties;
    const after = new Properties(null);
    const slots = step.names.map((name) => {
      const slot = before.find(name) ?? refuse(`No such property \`${excerpt(name)}\``);
      after.define(name);
      return slot;
    });
    const slotOf = (name: string): number =>
      before.find(name) ??
      refuse(`Property is not present in document or pipeline: \`${excerpt(name)}\``);
    const reducers = step.reducers.map(({ name, args, alias }) => {
      const reducer = readReducer(name, args, slotOf);
      after.define(alias);
      return reducer;
    });
    this.steps.push({ kind: 'group', slots, reducers });
    this.properties = after;
  }

  #arrange({ keys, offset, limit }: ArrangeSyntax, rows: RowLimit | null): void {
    const named = keys?.map(({ name, direction }) => ({
      slot:
        this.properties.find(name) ??
        refuse(`Property \`${excerpt(name)}\` not loaded nor in schema`),
      direction,
    }));
    const page = { offset, limit: limit || SORTED_ROWS };
    if (rows !== null) page.limit = limitedCount(page, limit > 0, rows.most, rows.settings);
    this.steps.push({ kind: 'arrange', keys: named ?? [], ...page });
  }
}

function rowsTakenBy(step: Step | undefined): number {
  const isPage = step?.kind === 'arrange' && step.keys.length === 0;
  return isPage ? step.offset + step.limit : Number.POSITIVE_INFINITY;
}
