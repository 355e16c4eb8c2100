import t from 'tap';
import { ReplyScanner } from '../../../../bench/loads/steady/reply-scanner.ts';

const REPLIES = [
  ['+OK\r\n', ''],
  [':-12\r\n', ''],
  ['$-1\r\n', ''],
  ['$0\r\n\r\n', ''],
  ['$10\r\n\r\n-ERR x\r\n\r\n', ''],
  ['-MOVED 1 a:2\r\n', 'MOVED 1 a:2'],
  ['*0\r\n', ''],
  ['*-1\r\n', ''],
  ['*2\r\n*2\r\n$1\r\na\r\n*0\r\n:1\r\n', ''],
  ['*2\r\n-ERR inside\r\n+OK\r\n', 'ERR inside'],
];

t.test('replies and errors are found however the bytes are split', async (t) => {
  const bytes = Buffer.from(REPLIES.map(([wire]) => wire).join(''));
  for (const size of [1, 2, 3, 7, bytes.length]) {
    const found: string[] = [];
    const scanner = new ReplyScanner((error) => found.push(error));
    for (let at = 0; at < bytes.length; at += size)
      scanner.scan(bytes.subarray(at), Math.min(size, bytes.length - at));
    t.same(
      found,
      REPLIES.map(([, error]) => error),
    );
  }
});
