/** tap runs this once before the tests (see .taprc). Its standard output is kept for their results. */
import { spawnSync } from 'node:child_process';

const { error, status } = spawnSync('make', ['--silent', 'compile'], { stdio: ['ignore', 2, 2] });
if (error) console.error(`The tests cannot be built: ${error.message}. Install make`);
process.exitCode = status ?? 1;
