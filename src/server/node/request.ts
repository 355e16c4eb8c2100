import type { HostPort } from '../../commands/local.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { ReplyParser } from '../../resp/reply-parser.ts';
import type { Socket, World } from '../../world/world.ts';

/** How a node that is no member yet connects to others: as their client. */
export interface RequestSetup {
  readonly world: World;
  /** The connection is encrypted, as those to other nodes will be. */
  readonly isEncrypted: boolean;
  readonly credentials: { readonly user: string; readonly password: string };
}

/** Sends a command to a node and passes its reply on; `closed` gets the reason if there is none. */
export function request(
  { world, credentials, isEncrypted }: RequestSetup,
  address: HostPort,
  command: readonly string[],
  events: { answered(reply: Reply): void; closed(why: string): void },
): Socket {
  const { user, password } = credentials;
  const parser = new ReplyParser();
  let awaiting = password === '' ? 1 : 2;
  const socket: Socket = world.network.connect(
    { ...address, tls: isEncrypted },
    {
      connected: () => {
        if (password !== '') socket.write(encodeCommand(['AUTH', user, password]));
        socket.write(encodeCommand([...command]));
      },
      data: (chunk) => {
        parser.push(chunk);
        for (let next = parser.next(); next.kind !== 'more'; next = parser.next()) {
          if (next.kind === 'error') {
            events.closed(next.text);
            return;
          }
          awaiting--;
          if (awaiting > 0 && !isError(next.reply)) continue;
          events.answered(next.reply);
          return;
        }
      },
      closed: (error) => events.closed(error?.message ?? 'connection closed'),
    },
  );
  return socket;
}
