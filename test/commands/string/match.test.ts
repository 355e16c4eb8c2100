import { spawnSync } from 'node:child_process';
import t from 'tap';
import { compiledUrl } from '../../checkout.ts';

const urlOf = (name: string): string => compiledUrl(`src/${name}.ts`);

/** Both branches of `isMatch` take the length, and are compiled after texts and raw strings. */
const PROGRAM = `
  import { isMatch } from '${urlOf('commands/string/match')}';
  import { RawString } from '${urlOf('keyspace/string/raw-string')}';
  const budget = { text(length) { this.length = length; } };
  const values = ['abc', RawString.ofText('abcd'), 'x'];
  const match = (wanted) => ({ wanted, isEqual: true });
  for (let i = 0; i < 40000; i++) {
    const wanted = i % 5 === 0 ? { digest: '0'.repeat(16) } : { value: values[(i >> 3) % 3] };
    isMatch(match(wanted), values[i % 3], budget);
  }
  process.stdout.write(String(isMatch(match({ value: '-19' }), -19, budget)));
`;

t.test('optimized code takes the length of an integer without a crash', async (t) => {
  const options = ['--no-concurrent-recompilation', '--input-type=module', '-e', PROGRAM];
  const { signal, stdout } = spawnSync(process.execPath, options, { encoding: 'utf8' });
  t.same([signal, stdout], [null, 'true']);
});
