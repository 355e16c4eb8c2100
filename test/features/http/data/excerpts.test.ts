import { createHash } from 'node:crypto';
import t from 'tap';
import { cliOutput } from '../../../../src/features/http/data/cli-output.ts';
import {
  type Excerpt,
  ExcerptReader,
  excerpt,
} from '../../../../src/features/http/data/excerpts.ts';

function read(text: string, step: number, limits = { items: 1e6, bytes: 1e6 }): Excerpt[] {
  const replies: Excerpt[] = [];
  const reader = new ExcerptReader(limits, (reply) => replies.push(reply));
  for (let at = 0; at < text.length; at += step)
    reader.push(Buffer.from(text.slice(at, at + step), 'latin1'));
  return replies;
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

function randomReply(seed: string, depth = 0): [string, Excerpt] {
  const bytes = createHash('sha1').update(seed).digest();
  const [kind = 0, size = 0] = bytes;
  const text = `\r\n${bytes.toString('latin1')}`.slice(0, size % 22);
  if (kind < 30) return [size % 2 ? '$-1\r\n' : '*-1\r\n', excerpt('nil')];
  if (kind < 60) return [`:${size}\r\n`, excerpt('integer', `${size}`)];
  if (kind < 80) return [`-ERR ${size}\r\n`, excerpt('error', `ERR ${size}`)];
  if (kind < 160 || depth > 4) return [bulk(text), excerpt('bulk', text)];
  const parts = Array.from({ length: size % 5 }, (_, i) => randomReply(`${seed}.${i}`, depth + 1));
  const array = { ...excerpt('array'), items: parts.map(([, item]) => item) };
  return [`*${parts.length}\r\n${parts.map(([encoded]) => encoded).join('')}`, array];
}

t.test('random replies are read alike however they are split', async (t) => {
  const all = Array.from({ length: 1000 }, (_, i) => randomReply(`${i}`));
  const stream = all.map(([encoded]) => encoded).join('');
  const expected = JSON.stringify(all.map(([, reply]) => reply));
  for (const step of [1, 2, 7, 1e6]) t.ok(JSON.stringify(read(stream, step)) === expected);
});

t.test('what exceeds a limit is counted, and the next reply is whole', async (t) => {
  const long = 'x'.repeat(70_000);
  const stream = `*4\r\n${bulk(long).repeat(2)}*1\r\n:1\r\n:2\r\n+${long}\r\n*1\r\n+OK\r\n`;
  t.has(read(stream, 999, { items: 2, bytes: 100 }), [
    { omitted: 2, items: [{ omitted: 4464 }, { omitted: 69_744 }] },
    { kind: 'status', omitted: 4465 },
    { omitted: 0, items: [{ text: 'OK' }] },
  ]);
  const [deep] = read(`${'*1\r\n'.repeat(20_000)}:1\r\n`, 1e6).map((reply) => cliOutput(reply));
  t.equal(deep, `${'1) '.repeat(32)}... (1 more items)`);
});
