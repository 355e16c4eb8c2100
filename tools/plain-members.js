/**
 * Rewrites compiled classes into the form that V8 runs fastest. Every line keeps its number.
 *
 * A private member `#x` becomes the property `$x`, which needs less bytecode, so V8 inlines more. A field
 * that the constructor assigns loses its declaration: that would store `undefined` first, and V8 would
 * check the field's type at every use.
 *
 * Until V8 has optimized a function, its calls cost more than its work. So a getter that only returns its
 * private field becomes that field, casts of branded numbers go, and `assert` is called only to fail.
 *
 * Unlike private fields, properties are enumerable. So the server must not spread or serialize an
 * instance of a class that has private fields.
 */

/** A top-level class as the compiler prints it: its name, and whether it extends another. */
const CLASS = /^(?:export )?class ([\w$]+)( extends)?.*\{\n[\s\S]*?^\}$/gm;
const CONSTRUCTOR = /^ {4}constructor\([\s\S]*?^ {4}\}/m;
const PRIVATE_NAME = /(\.|^ {4}(?:static |async |get |set |\*)*)#(\w+)/gm;
const BARE_FIELD = /^ {4}([\w$]+);$/gm;

const FIELD_GETTER = /^ {4}get (\w+)\(\) \{\n {8}return this\.#\1;\n {4}\}$/gm;
const CAST = /(?<!function |[.\w$#])as(?:Term|LogIndex|NodeId|MonotonicMs|UnixMs)(?=\()/g;
const ASSERTION = /^( +)assert\((.*), ('[^']*')\);$/gm;

/** A field would hide a setter, and the getter of a derived class, which a test rules out. */
function withoutFieldGetters(text) {
  let result = text;
  for (const [getter, name] of text.matchAll(FIELD_GETTER)) {
    if (text.includes(`\n    set ${name}(`)) continue;
    result = result
      .replace(getter, '\n\n')
      .replace(PRIVATE_NAME, (all, before, id) => (id === name ? before + id : all));
  }
  return result;
}

export function plainMembers(code) {
  const direct = code.replace(CAST, '').replace(ASSERTION, '$1($2) || assert(false, $3);');
  return direct.replace(CLASS, (text, name, isDerived) => {
    // A base class may have a private member of the same name.
    const suffix = isDerived ? `$${name}` : '';
    const plain = (isDerived ? text : withoutFieldGetters(text)).replace(
      PRIVATE_NAME,
      (_all, before, id) => `${before}$${id}${suffix}`,
    );
    const assignments = CONSTRUCTOR.exec(plain)?.[0] ?? '';
    const isAssigned = (field) => assignments.includes(`\n        this.${field} = `);
    return plain.replace(BARE_FIELD, (line, field) => (isAssigned(field) ? '' : line));
  });
}
