import { once } from 'node:events';
import net, { type AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import type { Test } from 'tap';

/** An SMTP server on the loopback interface that keeps what it gets. */
export async function mailbox(t: Test): Promise<{ address: string; mails: string[] }> {
  const mails: string[] = [];
  const server = net.createServer((socket) => {
    let body: string[] | null = null;
    socket.unref().write('220 mailbox\r\n');
    createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY })
      .on('error', () => {})
      .on('line', (line) => {
        if (body !== null && line !== '.') body.push(line);
        else if (line === 'QUIT') socket.end('221 bye\r\n');
        else {
          if (body !== null) mails.push(body.join('\n'));
          body = line === 'DATA' ? [] : null;
          socket.write(body === null ? '250 ok\r\n' : '354 go on\r\n');
        }
      });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, mails };
}
