/**
 * With `node --import` of this file, the classes of the product are rewritten as they load, in the same
 * way as for the server's bundle. Simulations then run the code that is shipped.
 */
import { type LoadHook, register } from 'node:module';
import { isMainThread } from 'node:worker_threads';
import { plainMembers } from '../../../tools/plain-members.ts';

const DIST = new URL('../../../', import.meta.url);

/** The simulated machines are among them only for speed. */
const FOLDERS = ['src/', 'raftlog/', 'test/sim/machine/'];

export const load: LoadHook = async (url, context, next) => {
  const loaded = await next(url, context);
  const isRewritten = FOLDERS.some((folder) => url.startsWith(DIST + folder));
  return isRewritten ? { ...loaded, source: String(plainMembers(String(loaded.source))) } : loaded;
};

// Node.js loads this file again in the thread that runs the hook.
if (isMainThread) register(import.meta.url);
