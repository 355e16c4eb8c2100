import {
  cpSync,
  existsSync,
  mkdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import t from 'tap';
import {
  eventually,
  freePort,
  RealNode,
  ROOT,
  temporaryFolder,
} from '../../support/real-cluster.ts';

t.test(
  'code outlasts a kill where the package cannot take it, and damage is replaced',
  async (t) => {
    const folder = temporaryFolder('compiled');
    const own = (file: string): string => path.join(folder, file);
    mkdirSync(own('dist'));
    for (const file of ['package.json', 'bin', 'dist/bundle'])
      cpSync(path.join(ROOT, file), own(file), { recursive: true });
    for (const file of ['node_modules', 'dist/lua']) symlinkSync(path.join(ROOT, file), own(file));
    // Permissions would not stop root.
    writeFileSync(own('dist/cache'), '');
    Object.assign(process.env, { CACHE_DIRECTORY: own('cache'), NODE_OPTIONS: '' });
    const code = own(`cache/${process.version}-${process.platform}-${process.arch}`);
    const node = new RealNode(await freePort(), own('data'), ['--bind', '127.0.0.1']);
    node.program = own('bin/balsa-server');
    t.teardown(async () => {
      await node.stop('SIGKILL');
      rmSync(folder, { recursive: true });
    });

    await node.start();
    await eventually('the code to be saved', () => existsSync(code) || undefined);
    await node.stop('SIGKILL');
    const { mtimeMs } = statSync(code);
    await node.start();
    await node.stop();
    t.equal(statSync(code).mtimeMs, mtimeMs, 'V8 has accepted it');

    writeFileSync(code, 'damaged');
    await node.start();
    await node.stop();
    t.ok(statSync(code).size > 1_000_000);
  },
);
