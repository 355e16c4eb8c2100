import { spawnSync } from 'node:child_process';
import t from 'tap';
import { compiledUrl } from '../checkout.ts';

const MODULE = compiledUrl('src/world/log-output.ts');

/** Runs a script that has `output`, in a shell that redirects its standard output with `how`. */
function run(script: string, how: string): { readonly stdout: string; readonly stderr: string } {
  const program = `
    import { LogOutput } from ${JSON.stringify(MODULE)};
    const output = new LogOutput("");
    ${script}`;
  const command = `"${process.execPath}" --input-type=module -e '${program}' ${how}`;
  return spawnSync('bash', ['-c', command], { encoding: 'utf8', timeout: 30_000 });
}

t.test('the last line is out when the process ends at once', async (t) => {
  const script =
    'for (let i = 0; i < 3000; i++) output.write("x".repeat(99) + "\\n"); process.exit();';
  const { stdout } = run(script, '| (sleep 0.2; wc -c)');
  t.equal(Number(stdout), 300_000);
});

t.test('a pipe that does not block gets all of it, however slowly it is read', async (t) => {
  // A stream on the same pipe makes it non-blocking.
  const script = `
    const { Socket } = await import("node:net");
    new Socket({ fd: 1, readable: false });
    for (let i = 0; i < 3000; i++) output.write("x".repeat(99) + "\\n");
    process.exit();`;
  t.equal(Number(run(script, '| (sleep 0.2; wc -c)').stdout), 300_000);
});

t.test('a reader that has gone is no error', async (t) => {
  const script = `
    for (let i = 0; i < 3000; i++) output.write("x".repeat(99) + "\\n");
    process.stderr.write("survived");`;
  t.equal(run(script, '| true').stderr, 'survived');
});
