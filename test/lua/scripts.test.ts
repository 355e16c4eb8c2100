import t from 'tap';
import type { Args } from '../../src/resp/args.ts';
import { isError } from '../../src/resp/reply.ts';
import { RECORDED } from './recorded-runs.ts';
import { runLua } from './run-lua.ts';

/** Compiling makes these strings, which a run from the cache finds made. */
const CONSTANTS = `local c = { ${Array.from({ length: 300 }, (_, i) => `'c${i}'`).join()} }`;
const host = {
  call: (args: Args): string[] => Array.from({ length: args.count }, (_, i) => args.string(i)),
};

t.test('each level answers and charges as recorded, with a cold and a warm cache', async (t) => {
  for (const [body, ...runs] of RECORDED) {
    const library = `redis.register_function('f', function() ${body} end)`;
    for (const [i, expected] of runs.entries()) {
      const level = i + 1;
      for (const cache of ['cold', 'seen once', 'warm']) {
        const { reply, steps } = runLua(`${CONSTANTS} ${body}`, { level, host });
        const asFunction = runLua(library, { level, host, isFunction: true });
        const found = [isError(reply) ? reply.text : reply, steps, asFunction.steps];
        t.strictSame(found, expected, `level ${level}, ${cache}: ${body}`);
      }
    }
  }
});
