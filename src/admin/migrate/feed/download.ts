import { addressText } from '../../../base/address.ts';
import { messageOf } from '../../../base/message-of.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import type { Address } from '../../../world/world.ts';
import type { Login } from '../../login.ts';
import { AdminError } from '../../tools.ts';
import type { Sink } from './changes.ts';
import { FeedLink } from './feed-link.ts';

/** Ends the link before it acknowledges anything, so that the server never counts it for WAIT. */
class Downloaded extends Error {}

/** Fetches a server's RDB file as a replica does, and hangs up. */
export async function downloadRdb(login: Login, address: Address, path: string): Promise<void> {
  const { files, random } = login.world;
  const file = files.open(path, { create: true });
  let size = 0;
  const sink: Sink = {
    position: null,
    wantsKeys: true,
    continues: () => {},
    fileBegins: () => {},
    fileBytes: (bytes) => {
      file.write([bytes], size);
      size += bytes.length;
    },
    fileEnds: (_place, surplus) => {
      file.truncate(size - surplus);
      throw new Downloaded();
    },
    take: () => {},
    sync: (done) => done?.(),
  };
  const consumer = randomDigits(random, 2);
  const end = await new Promise<unknown>((ended) => {
    new FeedLink({ ...login, consumer }, address, sink, { began: () => {}, ended });
  });
  file.close();
  if (!(end instanceof Downloaded))
    throw new AdminError(`cannot fetch the data of ${addressText(address)}: ${messageOf(end)}`);
}
