import { execFileSync } from 'node:child_process';
import t from 'tap';
import { compiledUrl } from '../../checkout.ts';

t.test("the usual flags are V8's defaults, under which it accepts cached code", async (t) => {
  const program = `
    import { cachedDataVersionTag } from 'node:v8';
    import { USUAL_FLAGS, setCompilerFlags } from '${compiledUrl('src/world/service/compiler-flags.ts')}';
    const before = cachedDataVersionTag();
    setCompilerFlags(USUAL_FLAGS);
    console.log(before === cachedDataVersionTag());`;
  const out = execFileSync(process.execPath, ['--input-type=module', '-e', program]);
  t.equal(String(out).trim(), 'true');
});
