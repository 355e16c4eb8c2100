/** FILTER in FT.CREATE: an expression of FT.AGGREGATE, which decides whether a key is a document. */

import { Prng } from '../../base/prng.ts';
import { MIN_ENTRY_BYTES, Overspent } from '../../budget/budget.ts';
import { isError } from '../../resp/reply.ts';
import { loadedValue } from '../aggregate/document-values.ts';
import { compile, type Evaluator } from '../aggregate/expression/evaluator.ts';
import { type Expression, parseExpression } from '../aggregate/expression/parser.ts';
import type { Row, Run } from '../aggregate/row.ts';
import { RowMeter } from '../aggregate/row-meter.ts';
import { type Cell, isTrue } from '../aggregate/values.ts';
import { replying } from '../errors.ts';
import { type Schema, sourceOf } from '../schema.ts';
import { type Document, documentAllowance } from './extract.ts';

type Property = (key: string, document: Document, meter: RowMeter) => Cell;

export type Verdict = 'passes' | 'fails' | 'too large';

const ABSENT: Property = () => undefined;

export class DocumentFilter {
  /** By slot. */
  readonly #properties: Property[] = [];
  readonly #evaluate: Evaluator;
  /** No function of an expression draws from it. */
  readonly #random: Prng = new Prng(0, 0);

  constructor(schema: Schema, text: string) {
    const add = (property: Property): number => this.#properties.push(property) - 1;
    this.#evaluate = compile(guarded(parseExpression(text)), {
      slotOf: (name) => add(propertyNamed(schema, name)),
      matchedTermsSlot: () => add(ABSENT),
    });
  }

  /** As in Redis, a key fails if its expression cannot be computed. The limit is the same on all nodes. */
  judge(key: string, document: Document): Verdict {
    const meter = new RowMeter(documentAllowance(MIN_ENTRY_BYTES).budget);
    const row: Row = { key, version: 0, place: -1, cells: [] };
    const cell: Run['cell'] = (_row, slot) => this.#properties[slot]?.(key, document, meter);
    try {
      const value = replying(() => this.#evaluate(row, { meter, random: this.#random, cell }));
      return !isError(value) && isTrue(value) ? 'passes' : 'fails';
    } catch (error) {
      if (error instanceof Overspent) return 'too large';
      throw error;
    }
  }
}

/** A field of the schema by its name or identifier, or else what the document has under this name. */
function propertyNamed({ fields, on, level }: Schema, name: string): Property {
  if (name === '__key') return (key) => key;
  const field = fields.get(name) ?? [...fields.values()].find((one) => one.identifier === name);
  const source = field ?? replying(() => sourceOf(name, on, level));
  if (isError(source)) return ABSENT;
  const input = { source, isNumeric: field?.type === 'NUMERIC' };
  return (_key, document, meter) => loadedValue(document, input, 1, meter);
}

/** In an index's filter, a missing property is false, and so is a comparison with one. */
function guarded(expression: Expression): Expression {
  if (expression.kind === 'not') return { ...expression, operand: guarded(expression.operand) };
  if (expression.kind === 'call')
    return { ...expression, operands: expression.operands.map(guarded) };
  if (expression.kind !== 'binary') return expression;
  const [left, right] = [guarded(expression.left), guarded(expression.right)];
  if (expression.operator === '&&' || expression.operator === '||')
    return { ...expression, left: ifPresent(left, left), right: ifPresent(right, right) };
  const both = { ...expression, left, right };
  return /[<=>]/.test(expression.operator) ? ifPresent(left, ifPresent(right, both)) : both;
}

/** `exists(operand) && result`, if the operand is a property. */
function ifPresent(operand: Expression, result: Expression): Expression {
  if (operand.kind !== 'property') return result;
  const left: Expression = { kind: 'call', name: 'exists', operands: [operand], height: 2 };
  return { kind: 'binary', operator: '&&', left, right: result, height: result.height + 2 };
}
