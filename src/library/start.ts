import type { Server, StartOptions } from './api.ts';
import { Cluster } from './cluster.ts';
import { Failure } from './failure.ts';
import { readOptions } from './options.ts';

/**
 * Starts a server in processes of its own, and resolves when it takes commands. If it cannot start, this
 * rejects with a `ServerError`, and leaves no process and no temporary data. With the option `gateway`, the
 * server is a gateway of a cluster that runs elsewhere.
 */
export async function start(options: StartOptions = {}): Promise<Server> {
  const cluster = new Cluster(readOptions(options));
  try {
    await cluster.start();
  } catch (error) {
    await cluster.stop();
    // A locked directory belongs to another server, even if this call has created it.
    if (!(error instanceof Failure && error.code === 'LOCKED')) cluster.folder?.undoCreation();
    throw error;
  }
  const stop = (): Promise<void> => cluster.stop();
  // Node 20 lacks the symbol in a vm context, where compilers use this one for `await using`.
  const dispose: typeof Symbol.asyncDispose =
    Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose');
  return {
    ...cluster.endpoint,
    dir: cluster.dir,
    nodes: cluster.nodes,
    leader: (group) => cluster.leader(group),
    advanceTime: (milliseconds) => cluster.advanceTime(milliseconds),
    stop,
    [dispose]: stop,
  };
}
