import { once } from 'node:events';
import * as net from 'node:net';
import { withRemedy } from './failure.ts';

export const LOOPBACK = '127.0.0.1';

/**
 * Free loopback ports that stay reserved until {@link release}, also while no node listens on them.
 *
 * The system picks the port of a listener. That listener accepts one connection and closes. While the
 * connection is open, the system gives its port to nobody who asks for any free one, but a node that
 * names the port can listen on it. So parallel processes cannot pick the same port, and a killed node
 * refuses connections and gets its port back.
 */
export class ReservedPorts {
  readonly #sockets: net.Socket[] = [];

  async take(): Promise<number> {
    const listener = net.createServer((socket) => this.#keep(socket));
    try {
      // In a worker of node:cluster, a listener that is not exclusive is shared with the other workers.
      await once(listener.listen({ host: LOOPBACK, port: 0, exclusive: true }), 'listening');
      const { port } = listener.address() as net.AddressInfo;
      const client = this.#keep(net.connect(port, LOOPBACK));
      await Promise.all([once(listener, 'connection'), once(client, 'connect')]);
      return port;
    } catch (cause) {
      const { code = 'EXITED', message } = cause as NodeJS.ErrnoException;
      throw withRemedy(code, `Cannot reserve a port: ${message}`, { cause });
    } finally {
      listener.close();
    }
  }

  release(): void {
    for (const socket of this.#sockets.splice(0)) socket.destroy();
  }

  #keep(socket: net.Socket): net.Socket {
    this.#sockets.push(socket);
    // Only a stray client of the port's previous owner sends data. It must not wait for a reply.
    socket.on('data', () => socket.destroy()).on('error', () => {});
    socket.once('connect', () => socket.unref());
    return socket.connecting ? socket : socket.unref();
  }
}
