/**
 * Bundles the programs from dist/src into dist/bundle. One file loads in half the time of its modules, and
 * V8 can treat its constants and functions as fixed. Libraries stay outside, in node_modules.
 */
import { existsSync, readFileSync } from 'node:fs';
import { build, type OutputOptions, type Plugin } from 'rolldown';
import { plainMembers } from './plain-members.ts';
import { asFunction } from './server-script.ts';

/** Hands the compiler's source maps to the bundler, so that those of the bundles lead to the sources. */
const sourceMaps: Plugin = {
  name: 'source-maps',
  load: (id) =>
    existsSync(`${id}.map`)
      ? { code: readFileSync(id, 'utf8'), map: readFileSync(`${id}.map`, 'utf8') }
      : null,
};

const serverScript: Plugin = {
  name: 'server-script',
  transform(code) {
    const text = plainMembers(code);
    if (!text.hasChanged()) return null;
    return { code: text.toString(), map: text.generateMap({ hires: 'boundary' }).toString() };
  },
  renderChunk: (code) => ({ code: asFunction(code), map: null }),
};

/** Node's loader of ES modules takes a tenth of a start, so what a start waits for is CommonJS. */
const COMMON_JS: OutputOptions = {
  format: 'cjs',
  entryFileNames: '[name].cjs',
  chunkFileNames: 'chunks/[name].cjs',
  dynamicImportInCjs: false,
  strict: true,
};

/**
 * Leads tracers to the module that trace.ts writes; nothing calls this function. Both `@vercel/nft` and
 * Turbopack follow a worker's imports, while bundlers leave a path of this form alone.
 */
const TRACE = "function $trace() { new $Worker($join(__dirname, 'traced-files.js')); }";
const TRACE_IN_MODULE = `import { join as $join } from 'node:path';
import { Worker as $Worker } from 'node:worker_threads';\n${TRACE}`;
const TRACE_IN_COMMON_JS = `const { join: $join } = require('node:path');
const { Worker: $Worker } = require('node:worker_threads');\n${TRACE}`;

/** Each bundle keeps the path that its module has in dist/src, from which it finds other files. */
function bundle(
  modules: string[],
  output: OutputOptions,
  plugins: Plugin[] = [],
): Promise<unknown> {
  return build({
    input: Object.fromEntries(modules.map((name) => [name, `./dist/src/${name}.js`])),
    platform: 'node',
    external: (id, _importer, isResolved) => !isResolved && !id.startsWith('.'),
    plugins: [sourceMaps, ...plugins],
    // The global is a getter, which would run with every use.
    transform: { inject: { Buffer: ['node:buffer', 'Buffer'] } },
    output: {
      dir: 'dist/bundle',
      sourcemap: true,
      sourcemapExcludeSources: true,
      comments: false,
      minify: false,
      ...output,
    },
  });
}

export async function writeBundles(): Promise<void> {
  await Promise.all([
    bundle(['server-thread'], { entryFileNames: 'server-script.js' }, [serverScript]),
    bundle(['server-loader'], { ...COMMON_JS, entryFileNames: 'server-thread.cjs' }),
    bundle(['main', 'keepalive', 'world/folder-lock', 'world/http/real-http'], COMMON_JS),
    bundle(['admin/main'], {}),
    bundle(['library/start'], { footer: TRACE_IN_MODULE }),
    bundle(['library/start'], { ...COMMON_JS, footer: TRACE_IN_COMMON_JS }),
    bundle(['library/balancer'], COMMON_JS),
  ]);
}
