/**
 * Runs the bundle of `server-thread.ts`, which the build makes a script and not a module, because only
 * then can V8's compiled code be kept. Tests start many servers, so those of `start()` do that.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { workerData } from 'node:worker_threads';
import { CodeCache } from './world/service/code-cache.ts';
import type { ServiceStart } from './world/service/service.ts';

/** What tools/bundle.js wraps the bundle in. */
type Program = (require: NodeJS.Require, load: (id: string) => unknown, url: string) => unknown;

const url = new URL('./server-script.js', import.meta.url);
const filename = fileURLToPath(url);
const source = readFileSync(filename, 'latin1');
const cache = (workerData as ServiceStart).isOwned
  ? new CodeCache(fileURLToPath(new URL('../cache', url)), source)
  : null;
const cachedData = cache?.read();
const script = new Script(source, { filename, ...(cachedData && { cachedData }) });
if (cache !== null && script.cachedDataRejected !== false) {
  // At the end, when the functions that a server needs are compiled and no client waits.
  process.once('exit', (code) => code === 0 && cache.write(script.createCachedData()));
}
// A rejection ends the thread with an error.
void (script.runInThisContext() as Program)(createRequire(url), (id) => import(id), url.href);
