/**
 * Rewrites a compiled module into the form that V8 runs fastest. Every line keeps its number. README.md has
 * the measurement behind each rewrite.
 *
 * Unlike private fields, properties are enumerable. So the server must not spread or serialize an
 * instance of a class that has private fields.
 */
import MagicString from 'magic-string';
import { type ESTree, parseSync, Visitor } from 'rolldown/utils';

export function plainMembers(code: string): MagicString {
  const { program, errors } = parseSync('module.js', code, { sourceType: 'module' });
  if (errors[0] !== undefined) throw new SyntaxError(errors[0].message);
  const text = new MagicString(code);
  const classes: ESTree.Class[] = [];
  const enter = (node: ESTree.Class): void => void classes.push(node);
  const leave = (node: ESTree.Class): void => {
    classes.pop();
    for (const { start, end } of fieldsSetByConstructor(node)) text.remove(start, end);
  };
  new Visitor({
    ClassDeclaration: enter,
    ClassExpression: enter,
    'ClassDeclaration:exit': leave,
    'ClassExpression:exit': leave,
    PrivateIdentifier: (node) => text.overwrite(node.start, node.end, propertyName(node, classes)),
    BinaryExpression: ({ left }: ESTree.BinaryExpression | ESTree.PrivateInExpression) => {
      if (left.type === 'PrivateIdentifier')
        throw new SyntaxError(`\`#${left.name} in\` cannot be rewritten. Use instanceof`);
    },
    ExpressionStatement: ({ expression }) => inlineAssertion(expression, text),
  }).visit(program);
  return text;
}

/** The private member `#x` becomes the property `$x`, which needs less bytecode, so V8 inlines more. */
function propertyName(id: ESTree.PrivateIdentifier, classes: readonly ESTree.Class[]): string {
  const owner = classes.findLast(({ body }) =>
    body.body.some((member) => 'key' in member && nameOf(member.key) === nameOf(id)),
  );
  // A base class may have a private member of the same name.
  return owner?.superClass ? `$${id.name}$${owner.id?.name ?? owner.start}` : `$${id.name}`;
}

/** Declaring such a field would store `undefined` first, and V8 would then check its type at every use. */
function fieldsSetByConstructor({ body: { body: members } }: ESTree.Class): ESTree.Span[] {
  const statements = members.flatMap((member) =>
    'kind' in member && member.kind === 'constructor' ? (member.value.body?.body ?? []) : [],
  );
  const assigned = statements.flatMap((statement) => {
    const step = statement.type === 'ExpressionStatement' ? statement.expression : null;
    if (step?.type !== 'AssignmentExpression' || step.left.type !== 'MemberExpression') return [];
    const { object, property, computed } = step.left;
    return object.type === 'ThisExpression' && !computed ? [nameOf(property)] : [];
  });
  return members.filter(
    (member) =>
      member.type === 'PropertyDefinition' &&
      !(member.static || member.computed || member.value) &&
      assigned.includes(nameOf(member.key)),
  );
}

/** `assert(condition, 'text')` becomes a branch, which calls it only to fail. */
function inlineAssertion(call: ESTree.Expression, text: MagicString): void {
  if (call.type !== 'CallExpression' || nameOf(call.callee) !== 'assert') return;
  const [condition, message] = call.arguments;
  if (condition === undefined || message?.type !== 'Literal') return;
  text.overwrite(call.callee.start, call.callee.end, '');
  text.appendRight(condition.end, ') || assert(false');
}

function nameOf(node: ESTree.PropertyKey): string | null {
  if (node.type === 'PrivateIdentifier') return `#${node.name}`;
  return node.type === 'Identifier' ? node.name : null;
}
