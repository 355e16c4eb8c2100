import type { Reply } from '../../../src/resp/reply.ts';
import type { Answer, Client } from '../client.ts';

type Commands = readonly (readonly string[])[];

/** WATCH, then `reads` one by one, then `writes` in a MULTI. Answers with the replies of both. */
export async function watched(
  client: Client,
  keys: readonly string[],
  reads: Commands,
  writes: (found: readonly Reply[]) => Commands,
): Promise<Answer> {
  const watching = await client.call('WATCH', ...keys);
  if (watching.kind !== 'ok') return { ...watching, kind: 'failed' };
  const { connections } = client;
  const found: Reply[] = [];
  for (const words of reads) {
    const answer = await client.call(...words);
    if (answer.kind !== 'ok') return { ...answer, kind: 'failed' };
    found.push(answer.reply);
  }
  const answer = await client.transaction(writes(found), connections);
  if (answer.kind !== 'ok') return answer;
  if (!Array.isArray(answer.reply)) return { kind: 'failed', error: 'changed meanwhile' };
  return { kind: 'ok', reply: [...found, ...answer.reply] };
}
