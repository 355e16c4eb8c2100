/** Turns a parsed expression into a function of a row. */

import { unreachable } from '../../../base/assert.ts';
import { excerpt, refuse } from '../../errors.ts';
import type { Row, Run } from '../row.ts';
import { isList, isTrue, numberOf, plain, textOf, type Value } from '../values.ts';
import { functionNamed } from './functions.ts';
import type { Expression, Operator } from './parser.ts';
import { POWER_STEPS, power } from './power.ts';

const NODE_STEPS = 80;
/** Most uses of a string compare it, or read a number from it. */
const CHAR_STEPS = 5;

export type Evaluator = (row: Row, run: Run) => Value;

/** Tells an expression where the properties of its rows are. */
export interface Scope {
  slotOf(name: string): number;
  /** The slot with the terms of the query that a document has. */
  matchedTermsSlot(): number;
}

export function compile(expression: Expression, scope: Scope): Evaluator {
  const evaluate = compileNode(expression, scope);
  return (row, run) => {
    const value = evaluate(row, run);
    const scalar = plain(value);
    run.meter.spendSteps(
      NODE_STEPS + (typeof scalar === 'string' ? scalar.length * CHAR_STEPS : 0),
    );
    return value;
  };
}

/** The steps that every evaluation takes. They leave out the operands that may be skipped. */
export function leastSteps(expression: Expression): number {
  if (expression.kind === 'not') return NODE_STEPS + leastSteps(expression.operand);
  if (expression.kind === 'binary') {
    const { operator, left, right } = expression;
    const own = NODE_STEPS + (operator === '^' ? POWER_STEPS : 0);
    return (
      own + leastSteps(left) + (operator === '&&' || operator === '||' ? 0 : leastSteps(right))
    );
  }
  if (expression.kind !== 'call' || expression.name === 'exists') return NODE_STEPS;
  const { name, operands } = expression;
  if (name === 'case') return NODE_STEPS + leastSteps(operands[0] as Expression);
  return operands.reduce(
    (sum, operand) => sum + leastSteps(operand),
    NODE_STEPS + functionNamed(name).steps,
  );
}

function compileNode(expression: Expression, scope: Scope): Evaluator {
  switch (expression.kind) {
    case 'literal':
      return () => expression.value;
    case 'property': {
      const slot = scope.slotOf(expression.name);
      return (row, run) => {
        const value = run.cell(row, slot);
        return value === undefined ? missing(expression.name) : value;
      };
    }
    case 'not': {
      const operand = compile(expression.operand, scope);
      return (row, run) => Number(!isTrue(operand(row, run)));
    }
    case 'call':
      return compileCall(expression.name, expression.operands, scope);
    case 'binary': {
      const left = compile(expression.left, scope);
      return compileBinary(expression.operator, left, compile(expression.right, scope));
    }
    default:
      return unreachable(expression);
  }
}

function missing(name: string): never {
  return refuse(
    `Could not find the value for a parameter name, consider using EXISTS if applicable for ${excerpt(name)}`,
  );
}

function compileCall(name: string, written: readonly Expression[], scope: Scope): Evaluator {
  const [first] = written;
  if (name === 'exists' && first?.kind === 'property') {
    const slot = scope.slotOf(first.name);
    return (row, run) => Number(run.cell(row, slot) !== undefined);
  }
  const operands = written.map((operand) => compile(operand, scope));
  if (name === 'case') {
    const [condition, yes, no] = operands as [Evaluator, Evaluator, Evaluator];
    return (row, run) => (isTrue(condition(row, run)) ? yes : no)(row, run);
  }
  if (name === 'matched_terms') {
    const slot = scope.matchedTermsSlot();
    operands.unshift((row, run) => run.cell(row, slot) ?? null);
  }
  const { steps, call } = functionNamed(name);
  return (row, run) => {
    run.meter.spendSteps(steps);
    return call(
      operands.map((operand) => plain(operand(row, run))),
      run.meter,
    );
  };
}

function compileBinary(operator: Operator, left: Evaluator, right: Evaluator): Evaluator {
  const comparing =
    (holds: (sign: number) => boolean, isOrdering = true): Evaluator =>
    (row, run) =>
      Number(holds(compare(left(row, run), right(row, run), isOrdering, run)));
  const computing =
    (result: (a: number, b: number) => number, steps = 0): Evaluator =>
    (row, run) => {
      const a = numberOf(left(row, run));
      const b = numberOf(right(row, run));
      if (a === undefined || b === undefined) return refuse('Could not convert value to a number');
      run.meter.spendSteps(steps);
      return result(a, b);
    };
  switch (operator) {
    case '||':
      return (row, run) => Number(isTrue(left(row, run)) || isTrue(right(row, run)));
    case '&&':
      return (row, run) => Number(isTrue(left(row, run)) && isTrue(right(row, run)));
    case '==':
      return comparing((sign) => sign === 0, false);
    case '!=':
      return comparing((sign) => sign !== 0, false);
    case '<':
      return comparing((sign) => sign < 0);
    case '<=':
      return comparing((sign) => sign <= 0);
    case '>':
      return comparing((sign) => sign > 0);
    case '>=':
      return comparing((sign) => sign >= 0);
    case '+':
      return computing((a, b) => a + b);
    case '-':
      return computing((a, b) => a - b);
    case '*':
      return computing((a, b) => a * b);
    case '/':
      return computing((a, b) => a / b);
    case '%':
      return computing((a, b) => a % b, 10 * NODE_STEPS);
    case '^':
      return computing(power, POWER_STEPS);
    default:
      return unreachable(operator);
  }
}

function signOf<T extends string | number>(a: T, b: T): number {
  return a < b ? -1 : Number(a > b);
}

/**
 * Compares as Redis does: null is least, a string beside a number counts as a number, and NaN equals every
 * number. A string that is no number is unequal to one, and has no order with it.
 */
function compare(left: Value, right: Value, isOrdering: boolean, run: Run): number {
  const a = plain(left);
  const b = plain(right);
  if (typeof a === 'number' && typeof b === 'number') return signOf(a, b);
  if (a === null || b === null) return Number(b === null) - Number(a === null);
  if (isList(a) && isList(b)) {
    const [x, y] = [a[0], b[0]];
    if (x === undefined || y === undefined) return a.length - b.length;
    run.meter.weigh(x);
    run.meter.weigh(y);
    return compare(x, y, isOrdering, run);
  }
  if (typeof a !== 'number' && typeof b !== 'number') return signOf(textOf(a), textOf(b));
  const [x, y] = [numberOf(a), numberOf(b)];
  if (x !== undefined && y !== undefined) return signOf(x, y);
  if (!isOrdering) return 1;
  const other = x === undefined ? a : b;
  return refuse(
    `Error converting string '${typeof other === 'string' ? excerpt(other) : '(null)'}' to number`,
  );
}
