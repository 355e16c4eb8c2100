import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import t from 'tap';
import { isIn, readTable } from '../../../tools/released/facades.ts';
import { inCheckout } from '../../checkout.ts';

/** Importing one of these would run it. */
const PROGRAMS =
  /^src\/(main|server-loader|server-thread|admin\/main|library\/balancer)$|^examples\/[^/]*$/;
const modules = readTable('modules');
const { resolve } = createRequire(import.meta.url);

t.test('every released module has exactly its released names', async (t) => {
  const wrong = [];
  for (const [module, ...names] of modules.filter(([module]) => !PROGRAMS.test(module))) {
    const found = await import(`balsa/dist/${module}.js`).then(Object.keys, String);
    if (String(found) !== String(names)) wrong.push(`${module}: ${found}`);
  }
  t.same(wrong, [], 'tools/released/moved.txt must say where a name has gone');
});

t.test('every released program is still at its path', async (t) => {
  for (const [module] of modules.filter(([module]) => PROGRAMS.test(module))) {
    const facade = resolve(`balsa/dist/${module}.js`);
    const [, target] = /from '(.*)'/.exec(readFileSync(facade, 'utf8'));
    t.ok(existsSync(createRequire(facade).resolve(target)), module);
  }
});

t.test('a released name is the object that the server uses', async (t) => {
  const { Budget } = await import('../../../src/budget/budget.ts');
  t.equal((await import('balsa/dist/src/commands/budget.js')).Budget, Budget);
});

t.test('modules that no release has exposed cannot be imported', async (t) => {
  for (const file of ['src/released/retired.js', 'released/src/main.js', 'commonjs/package.json']) {
    t.ok(existsSync(inCheckout(`dist/${file}`)), file);
    t.throws(() => resolve(`balsa/dist/${file}`), file);
  }
});

t.test('the table of moves is only about released names', async (t) => {
  const released = new Map(modules.map(([module, ...names]) => [module, names]));
  const stray = readTable('moved').filter(([module, , ...names]) =>
    released.has(module)
      ? !names.every((name) => released.get(module).includes(name))
      : !modules.some(([one]) => isIn(one, module)),
  );
  t.same(stray, []);
});
