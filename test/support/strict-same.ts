import { Same } from 'tcompare';

/**
 * Loading this makes `t.same` and `t.notSame` compare primitives with `===`, at any depth.
 * tap uses `==`, which takes the integer reply 1 for the string '1', and 0 for ''.
 * Unlike with `t.strictSame`, an instance of a class still equals a literal with the same fields.
 */
const looseTest = Same.prototype.test;

Same.prototype.test = function test(this: Same): ReturnType<Same['test']> {
  const verdict = looseTest.call(this);
  // The subclasses serve `t.match` and `t.has`, whose expected values are patterns.
  if (this.constructor !== Same || verdict !== true) return verdict;
  const { object: found, expect: wanted } = this;
  if (!isPrimitive(found) && !isPrimitive(wanted)) return true;
  return found === wanted || Object.is(found, wanted);
};

function isPrimitive(value: unknown): boolean {
  return Object(value) !== value;
}
