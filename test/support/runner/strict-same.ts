import { Same, Strict } from 'tcompare';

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

/** Deeper data may be circular, and is left to tcompare. */
const MAX_DEPTH = 20;

// tcompare builds a formatter for every element, also when there is no difference to show.
for (const kind of [Same, Strict]) {
  const { test } = kind.prototype;
  kind.prototype.test = function quickly(this: Same): ReturnType<Same['test']> {
    const isWhole = !this.parent && this.constructor === kind;
    return (isWhole && isSameData(this.object, this.expect, MAX_DEPTH)) || test.call(this);
  };
}

function isPrimitive(value: unknown): boolean {
  return Object(value) !== value;
}

/** True only for equal trees of primitives, Buffers, arrays and object literals. */
function isSameData(found: unknown, wanted: unknown, depth: number): boolean {
  if (isPrimitive(found) || isPrimitive(wanted)) return Object.is(found, wanted);
  const kind = Object.getPrototypeOf(found);
  if (depth === 0 || kind !== Object.getPrototypeOf(wanted)) return false;
  if (kind === Buffer.prototype) return found.equals(wanted);
  const differs = (key: string | number) => !isSameData(found[key], wanted[key], depth - 1);
  if (kind === Array.prototype)
    return found.length === wanted.length && found.findIndex((_, i) => differs(i)) < 0;
  if (kind !== Object.prototype) return false;
  const keys = Reflect.ownKeys(found);
  if (keys.length !== Reflect.ownKeys(wanted).length) return false;
  return keys.every((key) => Object.hasOwn(wanted, key) && !differs(key));
}
