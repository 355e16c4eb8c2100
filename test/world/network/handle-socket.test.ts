import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import * as net from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { setImmediate as poll } from 'node:timers/promises';
import * as tls from 'node:tls';
import t, { type Test } from 'tap';
import { asMonotonicMs } from '../../../src/base/ids.ts';
import { Config } from '../../../src/config/config.ts';
import { HandleSocket } from '../../../src/world/network/handle-socket.ts';
import { MAX_HANDSHAKES_PER_TURN } from '../../../src/world/network/handshake-queue.ts';
import { RealNetwork } from '../../../src/world/network/real-network.ts';
import { TurnEnds } from '../../../src/world/network/turn-ends.ts';
import { RealTimers } from '../../../src/world/real-clock.ts';
import type { Socket, SocketEvents } from '../../../src/world/world.ts';
import { eventually, freePort } from '../../support/real-cluster.ts';
import { TestCertificates } from '../../support/test-certificates.ts';

const certificates = await TestCertificates.create();
t.teardown(() => rmSync(certificates.folder, { recursive: true, force: true }));
const secureContext = tls.createSecureContext(certificates.client('node'));
/** More than the system takes in one write. */
const LARGE = randomBytes(8 * 1024 * 1024);

/** Its clock stands still, and a test may end the turns itself. */
class TestTimers extends RealTimers {
  override readonly turnEnds = new TurnEnds({ monotonic: () => asMonotonicMs(0) });
  held: (() => void)[] | null = null;

  override turnEnd(callback: () => void): void {
    if (this.held === null) super.turnEnd(callback);
    else this.held.push(callback);
  }
}

/** `fallback` is TCP on a runtime that refuses access to its internals. */
type Kind = 'tcp' | 'unix' | 'fallback' | 'tls';

async function listen(
  t: Test,
  kind: Kind,
  serve: (socket: Socket) => Partial<SocketEvents> = () => ({}),
) {
  const timers = new TestTimers();
  const network = new RealNetwork((line) => t.fail(line), timers);
  network.useTls(Config.of(Object.fromEntries(certificates.pairs())).settings, () => {});
  const port = await freePort();
  const path = certificates.file(`${port}.sock`);
  const at =
    kind === 'unix'
      ? { host: path, port: 0, unixMode: 0 }
      : { host: '127.0.0.1', port, tls: kind === 'tls' };
  const sockets: Socket[] = [];
  const closes: (Error | null)[] = [];
  const accepted = (socket: Socket): SocketEvents => {
    sockets.push(socket);
    return { data: () => {}, closed: (error) => closes.push(error), ...serve(socket) };
  };
  const original: unknown = Reflect.get(process, 'binding');
  const binding = (): never => {
    throw new Error('access denied');
  };
  if (kind === 'fallback') Reflect.set(process, 'binding', binding);
  await new Promise((ready) => {
    const listener = network.listen(at, { ready, accepted });
    t.teardown(() => {
      listener.close();
      for (const socket of sockets) socket.destroy();
    });
  });
  Reflect.set(process, 'binding', original);
  const connect = (): net.Socket =>
    (kind === 'unix' ? net.connect(path) : net.connect(port, at.host)).on('error', () => {});
  return { at, timers, sockets, closes, connect };
}

function until(what: string, condition: () => boolean): Promise<true> {
  return eventually(what, () => condition() || undefined);
}

/** Lets both sides handle what is on its way over loopback. */
async function settle(): Promise<void> {
  for (let i = 0; i < 20; i++) await poll();
}

for (const kind of ['tcp', 'unix', 'fallback', 'tls'] as const) {
  t.test(`${kind}: waiting connections are accepted in one turn`, async (t) => {
    const counts: number[] = [];
    const { at, timers, sockets, connect } = await listen(t, kind, () => {
      timers.turnEnd(() => counts.push(sockets.length));
      return {};
    });
    for (let i = 0; i < 30; i++) connect();
    await until('all turns', () => counts.length === 30);
    t.equal(counts[0], 30);
    t.equal(sockets[0] instanceof HandleSocket, kind === 'tcp' || kind === 'unix');
    t.same(sockets[0]?.local, { host: at.host, port: at.port });
    t.equal(sockets[0]?.remote.host, at.host);
  });
}

for (const kind of ['tcp', 'unix', 'fallback'] as const) {
  for (const when of ['accepted', 'data', 'ended'] as const) {
    t.test(`${kind}: small and large replies from "${when}" arrive whole`, async (t) => {
      for (const reply of [LARGE.subarray(0, 10), LARGE]) {
        const events: string[] = [];
        const { closes, connect } = await listen(t, kind, (socket) => {
          const on = (event: string): void => {
            events.push(event);
            if (event === when) socket.write(reply);
            if (event === 'ended') void settle().then(() => socket.end());
          };
          on('accepted');
          return { data: () => on('data'), ended: () => on('ended') };
        });
        t.ok(reply.equals(await buffer(connect().end('x'))));
        await until('the close', () => closes.length > 0);
        t.same(events, ['accepted', 'data', 'ended']);
        t.same(closes, [null]);
      }
    });
  }

  t.test(`${kind}: a pause outlasts a large write`, async (t) => {
    let input = '';
    const { sockets, connect } = await listen(t, kind, (socket) => {
      socket.pause();
      return {
        data: (chunk) => {
          input += chunk;
        },
      };
    });
    connect().resume().write('x');
    const socket = await eventually('the connection', () => sockets[0]);
    await settle();
    t.equal(socket.write(LARGE), false);
    await until('the write', () => socket.buffered === 0);
    t.equal(input, '');
    socket.resume();
    await until('the input', () => input === 'x');
  });

  t.test(`${kind}: a closed socket does not touch the next connection`, async (t) => {
    const { sockets, closes, connect } = await listen(t, kind, (socket) => {
      for (const old of sockets.slice(0, -1)) {
        old.write(Buffer.from('stale'));
        old.writev([LARGE, LARGE]);
        for (const call of ['pause', 'resume', 'end', 'destroy', 'reset'] as const) old[call]();
      }
      socket.writev([Buffer.from('re'), Buffer.from('fused')]);
      socket.end();
      return {};
    });
    for (const count of [1, 2]) {
      t.equal(await text(connect()), 'refused');
      await until('the close', () => closes.length >= count);
    }
    t.same(closes, [null, null]);
  });
}

t.test('a reset reaches the other side as an error, in both directions', async (t) => {
  const { sockets, closes, connect } = await listen(t, 'tcp');
  const [first, second] = [connect(), connect()];
  await until('the connections', () => sockets.length === 2);
  first.resetAndDestroy();
  t.match(await eventually('the close', () => closes[0]), { code: 'ECONNRESET' });
  sockets[1]?.reset();
  t.match(await once(second, 'error'), [{ code: 'ECONNRESET' }]);
});

for (const kind of ['tcp', 'unix', 'fallback', 'tls'] as const) {
  t.test(
    `${kind}: a turn begins few handshakes, and none for a client that has left`,
    async (t) => {
      const { timers, sockets, closes, connect } = await listen(t, kind, (socket) => ({
        data: (chunk) => socket.write(chunk),
      }));
      timers.held = [];
      // A silent client takes no position in the queue.
      connect();
      const leaver = connect();
      leaver.write('\x16');
      let answered = 0;
      const count = 2 * MAX_HANDSHAKES_PER_TURN;
      for (let i = 0; i < count; i++) {
        const client = tls.connect({ socket: connect(), host: '127.0.0.1', secureContext });
        client
          .on('error', () => {})
          .on('data', () => answered++)
          .write('x');
      }
      await until('the connections', () => sockets.length === count + 2);
      await settle();
      leaver.end();
      await until('the close', () => closes.length === 1);
      for (const expected of [MAX_HANDSHAKES_PER_TURN, count]) {
        for (const callback of timers.held.splice(0)) callback();
        await until('the replies', () => answered >= expected);
        await settle();
        t.equal(sockets.filter(({ security }) => security?.name === 'a node').length, expected);
      }
      t.same(timers.held, []);
    },
  );
}

for (const isHandedOver of [false, true]) {
  const title = isHandedOver ? 'until a stream takes over' : 'as long as it names some';
  t.test(`bytes are read into the memory of the listener, ${title}`, async (t) => {
    const received = Buffer.alloc(LARGE.length);
    const half = LARGE.length / 2;
    let length = 0;
    let direct = 0;
    const { connect } = await listen(t, 'tcp', (socket) => ({
      data: (chunk) => {
        if (chunk.buffer === received.buffer) {
          if (isHandedOver && direct === 0) socket.writev([LARGE, LARGE]);
          direct++;
        } else received.set(chunk, length);
        length += chunk.length;
      },
      destination: () => (length < half ? received.subarray(length, length + 100_000) : null),
    }));
    const client = connect().resume();
    t.teardown(() => void client.destroy());
    client.write(LARGE);
    await until('all bytes', () => length === LARGE.length);
    t.ok(received.equals(LARGE));
    t.ok(isHandedOver ? direct === 1 : direct > 1);
  });
}
