import { EventEmitter, once } from 'node:events';
import * as net from 'node:net';
import t from 'tap';
import { Dialer } from '../../../src/world/network/dialer.ts';
import { RealNetwork } from '../../../src/world/network/real-network.ts';

/** Dials addresses whose attempts the test ends itself. An address begins with its family. */
function dial(...addresses) {
  const [attempts, outcomes, begun] = [{}, [], new EventEmitter()];
  const connect = (address) => {
    attempts[address] = new net.Socket();
    begun.emit(address);
    return attempts[address];
  };
  const found = addresses.map((address) => ({ address, family: Number(address[0]) }));
  new Dialer(connect, (outcome) => outcomes.push(outcome)).start(null, found);
  return { attempts, outcomes, begun };
}

t.test('a distant address still wins after the next one has failed', async (t) => {
  const { attempts, outcomes, begun } = dial('4', '6');
  await once(begun, '6');
  attempts[6].emit('error', new Error('ENETUNREACH'));
  t.same([outcomes.length, attempts[4].destroyed], [0, false]);
  attempts[4].emit('connect');
  t.equal(outcomes[0], attempts[4]);
});

t.test('a silent address loses to one of the other family', async (t) => {
  const { attempts, outcomes, begun } = dial('6a', '6b', '4');
  await once(begun, '4');
  attempts[4].emit('connect');
  t.equal(outcomes[0], attempts[4]);
  t.same([attempts['6a'].destroyed, attempts['6b']], [true, undefined]);
});

t.test('if all addresses fail, the error has all reasons', async (t) => {
  const { attempts, outcomes } = dial('4', '6');
  for (const address of ['4', '6']) attempts[address].emit('error', new Error(address));
  t.same(
    outcomes.map(({ errors }) => errors.join()),
    ['Error: 4,Error: 6'],
  );
});

t.test('a connection by name can be written to, ended or destroyed at once', async (t) => {
  const server = net.createServer().listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  await once(server, 'listening');
  const to = { host: 'localhost', port: server.address().port };
  const use = (act) =>
    new Promise((closed) => act(new RealNetwork(() => {}).connect(to, { data() {}, closed })));
  t.equal(await use((socket) => socket.destroy()), null);
  const ended = use((socket) => {
    socket.write(Buffer.from('ab'), 1);
    socket.writev([Buffer.from('c'), Buffer.from('d')]);
    socket.end();
  });
  const [accepted] = await once(server, 'connection');
  t.same([(await accepted.toArray()).join(''), await ended], ['acd', null]);
});
