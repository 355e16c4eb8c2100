/** Finds the mutants of a source, and compiles all of them into one module, with calls to `probe.ts`. */
import MagicString from 'magic-string';
import ts from 'typescript';

export interface Mutant {
  /** The number by which the probe knows it. */
  readonly id: number;
  readonly file: string;
  readonly line: number;
  /** The function, the code and the change. It has no position, so other edits leave it as it is. */
  readonly name: string;
}

const { SyntaxKind: Kind } = ts;
const MOVED_BOUNDARY = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };
const OTHER_QUANTIFIER = { every: 'some', some: 'every' };
const COMPARISONS = [...Object.keys(MOVED_BOUNDARY), '===', '!==', '==', '!=', 'instanceof', 'in'];

export function instrument(file: string, source: string, firstId: number, keepsStatements = false) {
  const tree = ts.createSourceFile(file, source, ts.ScriptTarget.Latest, true);
  const text = new MagicString(source);
  const mutants: Mutant[] = [];
  const counts = new Map<string, number>();

  function add(node: ts.Node, change: string): number {
    const name = `${functionOf(node)}: ${textOf(node)} -> ${change}`;
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    const id = firstId + mutants.length;
    const line = tree.getLineAndCharacterOfPosition(node.getStart()).line + 1;
    mutants.push({ id, file, line, name: count === 1 ? name : `${name} (${count})` });
    return id;
  }

  function wrap(node: ts.Node, call: string): void {
    text.appendRight(node.getStart(), `mutantProbe.${call}, `).prependLeft(node.end, ')');
  }

  function visit(node: ts.Node): void {
    if (isCallOf(node, 'assert')) return;
    if (!keepsStatements && isRemovable(node)) {
      const { expression } = node;
      text.appendRight(node.getStart(), `${isOn(add(expression, 'removed'))} || (`);
      text.prependLeft(expression.end, ')');
    }
    for (const value of forcedValues(node)) wrap(node, `force(${add(node, `${value}`)}, ${value}`);
    const operator = operatorOf(node);
    if (Object.hasOwn(MOVED_BOUNDARY, operator)) {
      wrap(node, `compare(${add(node, MOVED_BOUNDARY[operator])}`);
      text.update(node.operatorToken.getStart(), node.operatorToken.end, `, '${operator}',`);
    }
    if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression)) {
      const { expression, questionDotToken, name } = node.expression;
      if (Object.hasOwn(OTHER_QUANTIFIER, name.text)) {
        const other = OTHER_QUANTIFIER[name.text];
        const method = `[${isOn(add(node, other))} ? '${other}' : '${name.text}']`;
        text.update(questionDotToken?.end ?? expression.end, name.end, method);
      }
    }
    ts.forEachChild(node, visit);
  }

  visit(tree);
  const compilerOptions = {
    target: ts.ScriptTarget.ES2023,
    module: ts.ModuleKind.ESNext,
    verbatimModuleSyntax: true,
    rewriteRelativeImportExtensions: true,
  };
  return { mutants, code: ts.transpileModule(text.toString(), { compilerOptions }).outputText };
}

function isOn(id: number): string {
  return `mutantProbe.force(${id}, true, false)`;
}

function isRemovable(node: ts.Node): boolean {
  if (!ts.isExpressionStatement(node)) return false;
  return !['assert', 'fail', 'super'].some((name) => isCallOf(node.expression, name));
}

function isCallOf(node: ts.Node, name: string): boolean {
  return ts.isCallExpression(node) && node.expression.getText() === name;
}

/**
 * The values to which an expression is forced; none if it is no condition. An operand of `&&` is only
 * made true, because making it false repeats a mutant of the whole. The reverse holds for `||`.
 */
function forcedValues(node: ts.Node): boolean[] {
  if (!ts.isExpression(node) || ts.isParenthesizedExpression(node) || isLiteral(node)) return [];
  let outer = node;
  while (ts.isParenthesizedExpression(outer.parent)) outer = outer.parent;
  const { parent } = outer;
  const around = operatorOf(parent);
  if (isLogical(around)) return operatorOf(node) === around ? [] : [around === '&&'];
  if (ts.isPrefixUnaryExpression(parent) && isNegation(parent)) return [];
  const isTested = outer === (parent.condition ?? parent.expression);
  // A loop that never ends says nothing about the tests.
  if (isTested && [Kind.WhileStatement, Kind.DoStatement, Kind.ForStatement].includes(parent.kind))
    return [false];
  // `c && { field }` is a value. To make it true would not add the field, as a true `c` does.
  if (isLogical(operatorOf(node)) && isLiteral(node.right)) return [false];
  const isCondition =
    (isTested && (ts.isIfStatement(parent) || ts.isConditionalExpression(parent))) ||
    isLogical(operatorOf(node)) ||
    COMPARISONS.includes(operatorOf(node)) ||
    isNegation(node);
  return isCondition ? [true, false] : [];
}

function operatorOf(node: ts.Node): string {
  return ts.isBinaryExpression(node) ? node.operatorToken.getText() : '';
}

function isLogical(operator: string): boolean {
  return operator === '&&' || operator === '||';
}

function isNegation(node: ts.Node): boolean {
  return ts.isPrefixUnaryExpression(node) && node.operator === Kind.ExclamationToken;
}

function isLiteral(node: ts.Node): boolean {
  const kinds = [Kind.TrueKeyword, Kind.FalseKeyword, Kind.ObjectLiteralExpression];
  return ts.isLiteralExpression(node) || kinds.includes(node.kind);
}

/** Without comments, and the same however the formatter breaks the lines. */
function textOf(node: ts.Node): string {
  return node
    .getText()
    .replace(/^\s*\/\/.*$/gm, '')
    .replace(/\s+/g, ' ')
    .replace(/([([]) |,? ([)\]])| (\.)(?!\.)/g, '$1$2$3');
}

/** The name of the function, method or field around a node. Functions within those do not count. */
function functionOf(node: ts.Node): string {
  const owner = ts.findAncestor(
    node,
    (it) => ts.isClassElement(it) || (it.parent !== undefined && ts.isSourceFile(it.parent)),
  );
  if (ts.isConstructorDeclaration(owner)) return 'constructor';
  return (owner.declarationList?.declarations[0] ?? owner).name?.getText() ?? 'module';
}
