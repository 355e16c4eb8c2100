import { readdirSync, readFileSync } from 'node:fs';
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

const CALLS = `function asTerm(value) {
    return value;
}
function assert(condition, message) {
    if (!condition) throw new Error(message);
}
class Box {
    #size = 1;
    #sizes = 2;
    get size() {
        return this.#size;
    }
    get sizes() {
        return this.#sizes;
    }
    set sizes(value) {
        assert(value ?? false, 'no value, or 0');
        this.#sizes = asTerm(value + this.#size++) * 2;
    }
}
const box = new Box();
box.sizes = given;
[box.size, box.sizes].join();`;

t.test('getters of a field, casts and assertions do the same without a call', async (t) => {
  const plain = plainMembers(CALLS);
  for (const code of [CALLS, plain]) {
    t.equal(runInNewContext(code, { given: 3 }), '2,8');
    t.throws(() => runInNewContext(code, { given: 0 }), { message: 'no value, or 0' });
  }
  t.notMatch(plain, /get size\(|= asTerm|assert\(value/);
  t.equal(plain.split('\n').length, CALLS.split('\n').length);
});

t.test('no class overrides a getter that becomes a field', async (t) => {
  const code = ['src', 'raftlog']
    .flatMap((folder) =>
      readdirSync(path.join(ROOT, folder), { recursive: true }).map((file) =>
        path.join(ROOT, folder, file),
      ),
    )
    .filter((file) => file.endsWith('.ts'))
    .map((file) => readFileSync(file, 'utf8'))
    .join('\n');
  const classes = [...code.matchAll(/^(?:export )?(?:abstract )?class (\w+)[\s\S]*?^\}$/gm)];
  const parents = new Set([...code.matchAll(/ extends (\w+)/g)].map(([, name]) => name));
  const fields = classes
    .filter(([, name]) => parents.has(name))
    .flatMap(([text]) =>
      [...text.matchAll(/get (\w+)\(\).*\n +return this\.#\1;/g)].map(([, name]) => name),
    );
  t.ok(fields.includes('count'));
  t.same(
    fields.filter((name) => code.includes(`override get ${name}(`)),
    [],
  );
});
