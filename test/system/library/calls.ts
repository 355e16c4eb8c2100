import { readFileSync } from 'node:fs';
import type { Reply } from '../../../src/resp/reply.ts';
import { RespClient } from '../../support/resp-client.ts';

/** One command on a connection of its own, which uses nothing but the URL. An error reply rejects. */
export async function call({ url }: { readonly url: string }, ...words: string[]): Promise<Reply> {
  const { hostname, port, password } = new URL(url);
  const client = await RespClient.connect(Number(port), hostname);
  try {
    if (password !== '') await client.ok('AUTH', Buffer.from(decodeURIComponent(password)));
    return await client.ok(...words);
  } finally {
    client.close();
  }
}

/** A zombie has ended too: in a container, nobody may collect an orphan's status. */
export function isAlive(pid: number | undefined): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch {
    return false;
  }
}
