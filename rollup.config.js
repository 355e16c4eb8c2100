import { readFileSync } from 'node:fs';

// What processes and threads begin with. Each becomes one file, which loads in half the time of 500,
// and in which V8 can take constants, classes and functions as fixed.
const PROGRAMS = ['main', 'server-thread', 'admin/main'];

const mapsOfTypeScript = {
  name: 'maps-of-typescript',
  load: (file) => ({ code: readFileSync(file, 'utf8'), map: readFileSync(`${file}.map`, 'utf8') }),
};

export default PROGRAMS.map((program) => ({
  input: `dist/src/${program}.js`,
  external: (id) => !id.startsWith('.') && !id.startsWith('/'),
  treeshake: false,
  plugins: [mapsOfTypeScript],
  output: {
    file: `dist/bundle/${program}.js`,
    sourcemap: true,
    // The global is a getter, which would run with every use.
    intro: 'const { Buffer } = globalThis;',
  },
}));
