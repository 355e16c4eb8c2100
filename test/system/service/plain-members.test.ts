import path from 'node:path';
import { runInNewContext } from 'node:vm';
import t from 'tap';
import { ROOT } from '../../checkout.ts';

const { plainMembers } = await import(path.join(ROOT, 'tools/plain-members.js'));

const SOURCE = `class Base {
    #count;
    #unset;
    static #made = 0;
    constructor(count) {
        this.#count = count;
        Base.#made++;
    }
    get #double() {
        return 2 * this.#count;
    }
    *#all(other) {
        yield* [this.#double, other?.#count, this.#unset, Base.#made, '#count'];
    }
    show(other) {
        return [...this.#all(other)];
    }
}
class Derived extends Base {
    #count = 7;
    count = 8;
    show(other) {
        return [...super.show(other), this.#count, this.count];
    }
}
new Derived(3).show(new Base(5)).join();`;

t.test('classes without private members do the same, on the same lines', async (t) => {
  const plain = plainMembers(SOURCE);
  for (const code of [SOURCE, plain]) t.equal(runInNewContext(code), '6,5,,2,#count,7,8');
  t.same(plain.match(/#\w+/g), ['#count'], 'only the text is left');
  t.same(plain.split('\n').slice(1, 3), ['', '    $unset;']);
  t.equal(plain.split('\n').length, SOURCE.split('\n').length);
});
