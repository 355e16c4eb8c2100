import type { Endpoint } from '../../../../src/world/world.ts';
import type { SimMachine } from '../../machine/sim-machine.ts';
import { plain } from '../../scene.ts';
import { SimClient } from '../../sim-client.ts';
import type { Words } from '../connection.ts';
import type { Node } from '../fleet.ts';
import type { Run } from '../run.ts';

/** Milliseconds. */
const TIMEOUT = 4000;

export function loginAt({ settings: { requirepass } }: Node): Words {
  return requirepass === undefined ? ['PING'] : ['AUTH', requirepass];
}

/**
 * Sends commands to any port, over a new connection without a login. Returns the replies as plain data,
 * with an error as its first word, and `undefined` where none has come.
 */
export async function sendTo(
  run: Run,
  to: Endpoint,
  commands: readonly Words[],
  { world }: SimMachine = run.clientMachine,
): Promise<unknown[]> {
  const client = new SimClient({
    world,
    addresses: [to],
    timeout: TIMEOUT,
    reconnectDelay: TIMEOUT,
    followMoved: false,
  });
  const send = (words: Words): Promise<unknown> =>
    run.tasks.wait((done) =>
      client.send(words, (outcome) =>
        done(outcome.kind === 'reply' ? plain(outcome.reply) : undefined),
      ),
    );
  const replies = await Promise.all(commands.map(send));
  client.close();
  return replies;
}
