import t from 'tap';
import { parseAddress } from '../../src/base/address.ts';
import { Connection, NO_TIMEOUT } from '../../src/client/connection.ts';
import { outcomeOf } from '../../src/client/errors.ts';
import { GroupClient } from '../../src/client/group-client.ts';
import { ErrorReply, OK } from '../../src/resp/reply.ts';
import { world } from '../support/admin-fixture.ts';
import { scriptedNode } from '../support/scripted-node.ts';

const SETUP = { world, tls: false, login: [], timeout: 5000 };
const NOBODY = { host: '127.0.0.1', port: 1 };

async function server(t, script) {
  const heard: string[] = [];
  const listen = (words) => script(words, heard.push(words.join(' ')));
  const address = parseAddress(await scriptedNode(world, listen, (close) => t.teardown(close)));
  return { heard, address };
}

function connect(t, address, setup = {}) {
  const connection = new Connection({ ...SETUP, ...setup }, address);
  t.teardown(() => connection.close());
  return (words, timeout?) => new Promise((done) => connection.send(words, done, timeout));
}

t.test('commands follow the login and CLIENT CAPA, whose refusal is ignored', async (t) => {
  const { heard, address } = await server(t, ([word]) =>
    word === 'CLIENT' ? new ErrorReply('ERR unknown subcommand') : word,
  );
  const call = connect(t, address, { login: ['me', 'pw'] });
  t.same(await Promise.all([call(['a']), call(['b'], NO_TIMEOUT)]), ['a', 'b']);
  t.equal(await call(['c']), 'c');
  t.same(heard, ['AUTH me pw', 'CLIENT CAPA balsa', 'a', 'b', 'c']);
});

t.test(
  'CLIENT CAPA waits for a command other than RAFT.*; a plain connection sends none',
  async (t) => {
    const { heard, address } = await server(t, () => OK);
    const call = connect(t, address);
    await Promise.all([call(['RAFT.SLOTS', 'STATE']), call(['INFO'])]);
    await connect(t, address, { isPlain: true })(['RESTORE']);
    t.same(heard, ['RAFT.SLOTS STATE', 'CLIENT CAPA balsa', 'INFO', 'RESTORE']);
  },
);

t.test('no command is sent after a refused login', async (t) => {
  const { heard, address } = await server(t, () => new ErrorReply('WRONGPASS no'));
  t.equal((await connect(t, address, { login: ['pw'] })(['a'])).text, 'WRONGPASS no');
  t.same(heard, ['AUTH pw']);
});

t.test('the reason for which a server turns a connection away is passed on', async (t) => {
  const { address } = await server(t, (_, count) =>
    count === 1 ? new ErrorReply('DENIED protected mode') : 'hang up',
  );
  t.equal((await connect(t, address)(['a'])).text, 'DENIED protected mode');
});

t.test('silence fails all commands that wait, and their outcome is unknown', async (t) => {
  const { address } = await server(t, ([word]) => (word === 'nothing' ? 'silence' : 'x'));
  const call = connect(t, address);
  t.equal(await call(['ECHO']), 'x');
  for (const error of await Promise.all([call(['nothing'], 50), call(['nothing'])]))
    t.same([error.text, outcomeOf(error)], ['no answer for 0.05 seconds', 'unknown']);
  t.equal(outcomeOf(await call(['ECHO'])), 'not-run');
});

t.test('a command has not run if there was no connection', async (t) => {
  const error = await connect(t, NOBODY)(['a']);
  t.match(error.text, /ECONNREFUSED/);
  t.equal(outcomeOf(error), 'not-run');
});

function group(t, addresses) {
  const client = new GroupClient({ world, connection: () => SETUP, addresses: () => addresses });
  t.teardown(() => client.close());
  return (isIdempotent, timeout = 5000) =>
    new Promise((done) => client.call(['RAFT.X'], { timeout, isIdempotent }, done));
}

t.test('a call passes a dead node and an election, and follows a redirect', async (t) => {
  const leader = await server(t, () => 'done');
  const { address } = await server(
    t,
    (_, count) =>
      new ErrorReply(count === 1 ? 'CLUSTERDOWN wait' : `MOVED 0 127.0.0.1:${leader.address.port}`),
  );
  t.equal(await group(t, [NOBODY, address])(false), 'done');
  t.same(leader.heard, ['RAFT.X']);
});

t.test('a call that may have run is repeated only if it is idempotent', async (t) => {
  const { heard, address } = await server(t, (_, count) => (count <= 2 ? 'hang up' : 'done'));
  const call = group(t, [address]);
  t.match((await call(false)).text, /^TIMEOUT no reply from 127\.0\.0\.1/);
  t.equal(heard.length, 1);
  t.equal(await call(true), 'done');
  t.equal(heard.length, 3);
});

t.test('a call that runs out of time names the last failure', async (t) => {
  const { text } = await group(t, [NOBODY])(true, 100);
  t.match(text, /^TIMEOUT no leader .*127\.0\.0\.1:1: .*ECONNREFUSED/);
});
