import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import t from 'tap';
import { Args } from '../../../src/resp/args.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { parseCommand } from '../../../src/resp/command-parser.ts';
import {
  quoted,
  shortened,
  transactionOf,
  withoutSecrets,
  wordsOf,
} from '../../../src/server/observe/words.ts';

function shown(...words: string[]): string {
  const bytes = encodeCommand(words);
  const args = new Args();
  parseCommand(bytes, 0, bytes.length, args);
  return withoutSecrets(args).join(' ');
}

t.test('passwords are not shown', async (t) => {
  t.equal(shown('auth', 'secret'), 'auth (redacted)');
  t.equal(shown('RAFT', 'AUTH', 'me', 'secret'), 'RAFT AUTH (redacted) (redacted)');
  t.equal(shown('ACL', 'SETUSER', 'me', '>secret'), 'ACL SETUSER (redacted) (redacted)');
  t.equal(shown('HELLO', '3', 'AUTH', 'me', 'secret'), 'HELLO 3 AUTH (redacted) (redacted)');
  t.equal(
    shown('CONFIG', 'SET', 'requirepass', 'x', 'port', '1'),
    'CONFIG SET requirepass (redacted) port 1',
  );
  t.equal(shown('RAFT.PASSWORD', 'secret'), 'RAFT.PASSWORD (redacted)');
  t.equal(shown('SET', 'key', 'value'), 'SET key value');
});

t.test('long commands are shortened as in Redis', async (t) => {
  const words = shortened(Array.from({ length: 40 }, (_, i) => String(i)));
  t.equal(words.length, 32);
  t.equal(words.at(-1), '... (9 more arguments)');
  t.same(shortened(['x'.repeat(130)]), [`${'x'.repeat(128)}... (2 more bytes)`]);
});

t.test('a transaction has its commands as words', async (t) => {
  const watched = ['0', '7', 'key'];
  const words = ['raft.exec', '1', ...watched, '0', '3', 'SET', 'a', '1', '0', '2', 'GET', 'a'];
  t.same(transactionOf(Args.of(words)), ['EXEC', 'SET a 1', 'GET a']);
});

t.test('what cannot be printed is escaped', async (t) => {
  t.equal(quoted('a "b"\\\n\x01\xe9'), '"a \\"b\\"\\\\\\n\\x01\\xe9"');
});

t.test('a request gives back its words', async (t) => {
  t.same(wordsOf('lrange', { key: 'l', start: 0, stop: -1 }), ['lrange', 'l', '0', '-1']);
  t.same(wordsOf('hgetall', 'h'), ['hgetall', 'h']);
});

t.test('a shortened word does not keep the whole in memory', async (t) => {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  collect();
  const before = process.memoryUsage().heapUsed;
  const kept = Array.from({ length: 100 }, (_, i) =>
    shortened([Buffer.alloc(500_000, i).latin1Slice()]),
  );
  collect();
  t.ok(process.memoryUsage().heapUsed - before < 10_000_000);
  t.equal(kept[97]?.[0], `${'a'.repeat(128)}... (499872 more bytes)`);
});
