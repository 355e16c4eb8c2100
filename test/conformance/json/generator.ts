/** Random JSON values, paths and commands. Few names and small indexes make most paths match. */
import type { Prng } from '../../../src/base/prng.ts';

export const KEYS = ['j1', 'j2', 'j3'];
const NAMES = ['a', 'b', 'c', '10', '2', 'x,"y', 'caf\xc3\xa9'];
const STRINGS = [
  '""',
  '"a"',
  '"b"',
  '"},{\\"a\\":["',
  '"\\\\"',
  '"\\u00e9\\n\\u0001"',
  '"\\ud83d\\ude00\\/"',
];
const NUMBERS = [
  '0',
  '1',
  '2',
  '-7',
  '0.5',
  '-2.25',
  '1.5e3',
  '9007199254740993',
  '-9223372036854775808',
];
const BROKEN = ['', '{', '[1,]', '{"a"}', 'nul', '01', '"\\x"', '1 2', "'a'"];

export class JsonGenerator {
  readonly #random: Prng;
  readonly #largeChance: number;

  /** `largeChance`: that a new document has many pages. */
  constructor(random: Prng, largeChance = 0.03) {
    this.#random = random;
    this.#largeChance = largeChance;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)];
  }

  #some(most: number, draw: () => string): string[] {
    return Array.from({ length: this.#random.below(most + 1) }, draw);
  }

  #scalar(): string {
    return this.#pick(this.#pick([NUMBERS, NUMBERS, STRINGS, ['true', 'false', 'null']]));
  }

  #name(): string {
    return JSON.stringify(this.#pick(this.#random.chance(0.8) ? NAMES.slice(0, 3) : NAMES));
  }

  #index(): string {
    return String(this.#random.chance(0.05) ? this.#random.below(600) : this.#random.below(6) - 2);
  }

  value(depth = 2): string {
    if (depth === 0 || this.#random.chance(0.35)) return this.#scalar();
    if (this.#random.chance(0.5))
      return `[${this.#some(4, () => this.value(depth - 1)).join(', ')}]`;
    return `{${this.#some(4, () => `${this.#name()} :${this.value(depth - 1)}`).join()}}`;
  }

  /** `a` is an array and `b` an object. */
  document(): string {
    const most = this.#random.chance(this.#largeChance) ? 1500 : 3;
    const elements = [this.value(), ...this.#some(most, () => this.value())];
    const others = this.#some(most, () => this.value(1)).map((value, i) => `"k${i}":${value},`);
    const b = `{${others.join('')}"a":${this.value()},"b":${this.#pick(NUMBERS)},"c":${this.#pick(STRINGS)}}`;
    return `{"a":[${elements}],"b":${b},"c":${this.#random.chance(0.5) ? 'true' : this.value()}}`;
  }

  #condition(): string {
    const operand = this.#pick(['@', '@.a', '@.b']);
    if (operand !== '@' && this.#random.chance(0.2)) return operand;
    const literal = this.#pick(['0', '1', '0.5', '"a"', 'true']);
    return `${operand} ${this.#pick(['==', '!=', '<', '<=', '>', '>='])} ${literal}`;
  }

  #step(): string {
    return this.#pick([
      () => `.${this.#pick(['a', 'b', 'c', `k${this.#index()}`])}`,
      () => `[${this.#name()}]`,
      () => `[${this.#index()}]`,
      () => `[${this.#index()}]`,
      () => this.#pick(['.*', '[*]']),
      () => `..${this.#pick(['a', 'b', 'c'])}`,
      () => `[${this.#index()}:${this.#index()}${this.#pick(['', '', ':2', ':-1'])}]`,
      () => this.#pick([`[${this.#index()},${this.#index()}]`, '["b","a"]']),
      () =>
        `[?(${[this.#condition(), ...this.#some(1, () => this.#condition())].join(this.#pick([' && ', ' || ']))})]`,
    ])();
  }

  /** Often `likely`, which has the type that the command wants in a new document. */
  path(likely = this.#pick(['', '.a', '.b'])): string {
    const start = this.#pick(['', '.a', '.a', '.b']);
    const steps = this.#random.chance(0.35)
      ? likely
      : start + this.#step() + this.#some(1, () => this.#step());
    return this.#random.chance(0.75) ? `$${steps}` : steps || '.';
  }

  #argument(): string {
    return this.#random.chance(0.02) ? this.#pick(BROKEN) : this.value();
  }

  command(): string[] {
    const key = this.#pick(KEYS);
    if (this.#random.chance(0.15)) return ['JSON.SET', key, '$', this.document()];
    const values = (): string[] => [this.#argument(), ...this.#some(2, () => this.value())];
    const [name, ...rest] = this.#pick([
      () => ['SET', this.path('.b.d'), this.#argument(), ...this.#pick([[], [], ['NX'], ['XX']])],
      () => ['MSET', this.path('.c'), this.#argument(), this.#pick(KEYS), '$.b.a', this.value()],
      () => ['MERGE', this.path('.b'), this.#argument()],
      () => ['GET', this.path()],
      () => ['GET', ...new Set(this.#some(3, () => this.path()))],
      () => ['GET', 'INDENT', '\t', 'NEWLINE', '\n', 'SPACE', ' ', this.path()],
      () => ['MGET', this.#pick(KEYS), this.path()],
      () => [this.#pick(['DEL', 'FORGET', 'CLEAR']), this.path('.a[0]')],
      () => [this.#pick(['TYPE', 'RESP']), this.path()],
      () => [this.#pick(['OBJLEN', 'OBJKEYS']), this.path('.b')],
      () => [
        this.#pick(['NUMINCRBY', 'NUMMULTBY']),
        this.path('.b.b'),
        this.#pick(NUMBERS.slice(0, 6)),
      ],
      () => ['TOGGLE', this.path('.c')],
      () => ['STRLEN', this.path('.b.c')],
      () => ['STRAPPEND', this.path('.b.c'), this.#pick(STRINGS)],
      () => ['ARRLEN', this.path('.a')],
      () => ['ARRAPPEND', this.path('.a'), ...values()],
      () => ['ARRINSERT', this.path('.a'), this.#index(), ...values()],
      () => ['ARRINDEX', this.path('.a'), this.value(1), ...this.#some(2, () => this.#index())],
      () => ['ARRPOP', this.path('.a'), ...this.#some(1, () => this.#index())],
      () => ['ARRTRIM', this.path('.a'), this.#index(), this.#index()],
    ])();
    return [`JSON.${name}`, key, ...rest];
  }
}
