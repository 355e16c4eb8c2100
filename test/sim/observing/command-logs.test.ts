import t from 'tap';
import { scene } from '../scene.ts';
import { Listener } from './listener.ts';

const PROXY = ['--raft.follower-proxy', 'yes'];
const LIMITS = ['--commandlog-request-larger-than', '200', '--commandlog-reply-larger-than', '200'];
const VALUE = 'v'.repeat(300);
const SHOWN = `${'v'.repeat(128)}... (172 more bytes)`;

/** Size and words of each entry, oldest first. Clears the log. */
function take(client: Listener, type: string): string[] {
  const [rows] = client.send(`COMMANDLOG GET -1 ${type}`, `COMMANDLOG RESET ${type}`);
  return (rows as [number, number, number, string[]][])
    .map(([, , size, words]) => `${size} ${words.join(' ')}`)
    .reverse();
}

t.test("large requests and replies are logged once, on their client's node", async (t) => {
  const { cluster, leader, followers } = scene(1, [...PROXY, ...LIMITS]);
  for (const node of [followers[0], leader]) {
    const client = new Listener(cluster, node);
    client.send(`ECHO ${VALUE}`, `SET k ${VALUE}`, 'GET k', 'GET none', 'MULTI', 'GET k', 'EXEC');
    client.send('GETDEL k');
    t.same(take(client, 'large-reply'), [
      `308 ECHO ${SHOWN}`,
      '308 GET k',
      '312 exec',
      '308 GETDEL k',
    ]);
    t.same(take(client, 'large-request'), [`322 ECHO ${SHOWN}`, `328 SET k ${SHOWN}`]);
  }
});

t.test('by default a megabyte is large', async (t) => {
  const { cluster, leader } = scene(2);
  const client = new Listener(cluster, leader);
  client.send('SETRANGE k 1048575 x', 'GETRANGE k 0 1000', 'GET k');
  t.same(take(client, 'large-reply'), ['1048588 GET k']);
});

t.test('no log shows a password', async (t) => {
  const { cluster, leader } = scene(
    3,
    LIMITS.map((word) => word.replace('200', '0')),
  );
  const client = new Listener(cluster, leader);
  client.send('AUTH ann secret', 'ACL SETUSER ann >secret', 'CONFIG SET masterauth secret');
  for (const type of ['large-request', 'large-reply']) {
    const lines = take(client, type).join('\n');
    t.match(lines, /redacted/);
    t.notMatch(lines, /secret|#[0-9a-f]{64}/);
  }
});

t.test('the log of slow commands is that of SLOWLOG', async (t) => {
  const { cluster, leader } = scene(4, ['--commandlog-execution-slower-than', '0']);
  const client = new Listener(cluster, leader);
  client.send('SET k v', 'CONFIG SET slowlog-log-slower-than -1');
  const [rows, same] = client.send('SLOWLOG GET 1', 'COMMANDLOG GET 1 slow');
  t.same(same, rows);
  t.match(String(rows), 'SET,k,v');
  t.same(client.send('COMMANDLOG RESET SLOW', 'SLOWLOG LEN'), ['OK', 0]);
  t.match(client.sendRaw('COMMANDLOG LEN fast'), [{ text: /^ERR type should be one of/ }]);
});

t.test('the slow log keeps as much of a command as it is told to', async (t) => {
  const sizes = ['--slowlog-entry-max-argc', '3', '--slowlog-entry-max-string-len', '5'];
  const { cluster, leader } = scene(3, ['--slowlog-log-slower-than', '0', ...sizes]);
  const client = new Listener(cluster, leader);
  const logged = (command: string) => {
    client.send(command);
    return client.send('SLOWLOG GET 1')[0][0][3];
  };
  t.same(logged('RPUSH mailbox a b'), [
    'RPUSH',
    'mailb... (2 more bytes)',
    '... (2 more arguments)',
  ]);
  client.send('CONFIG SET slowlog-entry-max-argc 100 slowlog-entry-max-string-len 1000');
  const words = ['RPUSH', 'k', ...Array(50).fill(VALUE)];
  t.same(logged(words.join(' ')), words);
});
