import { runInNewContext } from 'node:vm';
import t from 'tap';
import { plainMembers } from '../../tools/plain-members.ts';

/** Returns the rewritten code, after checking that it gives the same result on the same lines. */
function rewritten(t, source: string, result: unknown): string {
  const plain = plainMembers(source).toString();
  for (const code of [source, plain]) t.equal(runInNewContext(code), result);
  t.equal(plain.split('\n').length, source.split('\n').length);
  return plain;
}

t.test('private members become properties, and texts stay', async (t) => {
  const source = `class Box {
    #count = 3; static #made = 1;
    get #double() { return 2 * this.#count; }
    *#all(other) { yield* [this.#double, other?.#count, Box.#made, 'this.#count']; }
    show(other) { return [...this.#all(other)].join(); } // this.#count
  }
  new Box().show(new Box());`;
  t.same(rewritten(t, source, '6,3,1,this.#count').match(/#\w+/g), ['#count', '#count']);
});

t.test('classes that derive from each other keep their private members apart', async (t) => {
  const source = `class Base { #n = 1; base() { return this.#n; } }
  class Middle extends Base { #n = 2; n = 3; middle() { return this.#n; } }
  const last = new (class extends Middle { #n = 4; last() { return this.#n; } })();
  [last.base(), last.middle(), last.n, last.last()].join();`;
  rewritten(t, source, '1,2,3,4');
});

t.test('a nested class reaches the private members of the one around it', async (t) => {
  const source = `class Outer extends Object {
    #secret = 1;
    peek() { return new (class { #own = 2; of(outer) { return outer.#secret + this.#own; } })().of(this); }
  }
  new Outer().peek();`;
  rewritten(t, source, 3);
});

t.test('only a field that the constructor always assigns loses its declaration', async (t) => {
  const source = `class Box {
    #always; open; #sometimes; initial = 1; static open; foreign;
    constructor(other, open) {
      this.#always = 1; this.open = 2; this.initial = this.initial + 2; other.foreign = 4;
      if (open) this.#sometimes = 5;
    }
  }
  new Box({}).initial;`;
  const [, fields] = rewritten(t, source, 3).split('\n');
  t.equal(fields.trim(), '$sometimes; initial = 1; static open; foreign;');
});

t.test('an assertion is called only to fail', async (t) => {
  const source = `let calls = '';
  function assert(condition, message) { if (!condition) calls += message; }
  for (const value of [1, 0]) assert(value ?? false, 'a');
  assert((1, 0), 'b');
  assert(
    true,
    'c',
  );
  calls;`;
  t.match(rewritten(t, source, 'ab'), "(value ?? false) || assert(false, 'a')");
});

t.test('a test for a private member is refused, since it would change its meaning', async (t) => {
  t.throws(() => plainMembers('class A { #a; is(b) { return #a in b; } }'), /#a in/);
});
