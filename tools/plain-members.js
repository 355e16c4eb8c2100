/**
 * Rewrites compiled classes into the form that V8 runs fastest. Every line keeps its number.
 *
 * A private member `#x` becomes the property `$x`, which needs less bytecode, so V8 inlines more. A field
 * that the constructor assigns loses its declaration: that would store `undefined` first, and V8 would
 * check the field's type at every use.
 *
 * Unlike private fields, properties are enumerable. So the server must not spread or serialize an
 * instance of a class that has private fields.
 */

/** A top-level class as the compiler prints it: its name, and whether it extends another. */
const CLASS = /^(?:export )?class ([\w$]+)( extends)?.*\{\n[\s\S]*?^\}$/gm;
const CONSTRUCTOR = /^ {4}constructor\([\s\S]*?^ {4}\}/m;
const PRIVATE_NAME = /(\.|^ {4}(?:static |async |get |set |\*)*)#(\w+)/gm;
const BARE_FIELD = /^ {4}([\w$]+);$/gm;

export function plainMembers(code) {
  return code.replace(CLASS, (text, name, isDerived) => {
    // A base class may have a private member of the same name.
    const suffix = isDerived ? `$${name}` : '';
    const plain = text.replace(PRIVATE_NAME, (_all, before, id) => `${before}$${id}${suffix}`);
    const assignments = CONSTRUCTOR.exec(plain)?.[0] ?? '';
    const isAssigned = (field) => assignments.includes(`\n        this.${field} = `);
    return plain.replace(BARE_FIELD, (line, field) => (isAssigned(field) ? '' : line));
  });
}
