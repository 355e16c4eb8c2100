/**
 * Writes a module that names all that the nodes of `start()` load by computed paths. It never runs. Tracers
 * such as @vercel/nft read it to learn what a deployment needs.
 */
import { writeFileSync } from 'node:fs';
import { filesBelow } from './files.js';

const FOLDERS = ['console', 'dist/bundle', 'dist/console', 'dist/lua', 'dist/node_modules'];
const NOT_FOR_NODES = /\.(map|md|c?tsx?)$|tsconfig|\/(admin\/|start\.|@peculiar|reflect-metadata)/;

const files = FOLDERS.flatMap(filesBelow).filter((file) => !NOT_FOR_NODES.test(file));
const lines = [
  "import { readFileSync } from 'node:fs';",
  // The optional @node-rs/crc32 is left out, because Turbopack fails on it when it bundles balsa.
  "import 'level';",
  ...files.map((file) => `readFileSync(new URL('../../../${file}', import.meta.url));`),
];
writeFileSync('dist/bundle/library/traced-files.js', `${lines.join('\n')}\n`);
