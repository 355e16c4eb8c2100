import { chmodSync, existsSync, lstatSync, unlinkSync } from 'node:fs';
import type { Server } from 'node:net';
import { dirname } from 'node:path';

/** The system would silently cut a longer path. */
const MAX_PATH_BYTES: number = process.platform === 'linux' ? 107 : 103;

/** Listens on a Unix socket, replacing one that a killed server has left. Failures are `error` events. */
export function listenOnPath(server: Server, path: string, mode: number, backlog: number): void {
  try {
    if (process.platform === 'win32') throw new Error('Node.js has no Unix sockets on Windows');
    if (Buffer.byteLength(path) > MAX_PATH_BYTES)
      throw new Error(`the path is longer than ${MAX_PATH_BYTES} bytes`);
    const old = lstatSync(path, { throwIfNoEntry: false });
    if (old?.isSocket() === false) throw new Error('the file exists and is not a socket');
    if (old !== undefined) unlinkSync(path);
    // Node.js would report this as a lack of permission.
    if (!existsSync(dirname(path))) throw new Error('its directory does not exist');
    server.listen({ path, backlog, exclusive: true });
    if (server.listening && mode !== 0) chmodSync(path, mode);
  } catch (error) {
    server.close();
    process.nextTick(() => server.emit('error', error));
  }
}
