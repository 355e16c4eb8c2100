import t from 'tap';
import { asMonotonicMs, asUnixMs } from '../../../src/base/ids.ts';
import { Clients } from '../../../src/server/session/clients.ts';
import { Connection, type ConnectionHost } from '../../../src/server/session/connection.ts';
import { Session, type Transport } from '../../../src/server/session/session.ts';
import type { Socket } from '../../../src/world/world.ts';
import { FAKE_PORT } from './fake-port.ts';

const ROUNDS = 300;
const NOBODY = { host: '127.0.0.1', port: 1 };
const NO_LIMIT = { hard: 0, soft: 0, seconds: 0 };

const NO_CLOCK = { wall: () => asUnixMs(0), microseconds: () => 0 };
const NO_PROCESS = {
  pid: 1,
  os: '',
  architecture: '',
  runtime: '',
  limits: { machine: 0, usable: 0, heap: 0 },
  memory: () => ({ heap: 0, total: 0, liveHeap: 0, live: 0, collections: 0 }),
  resident: () => 0,
  collectGarbage: () => {},
  beat: () => {},
  cpu: () => ({ user: 0, system: 0 }),
  log: () => {},
};

class Host implements ConnectionHost {
  readonly clients = { loggedOut: (): void => {}, activate: (): void => {} };
  readonly access = { acknowledge: (): void => {} };
  readonly settings = {
    protoMaxBulkLen: 1000,
    clientQueryBufferLimit: 1000,
    clientOutputBufferLimit: { normal: NO_LIMIT, replica: NO_LIMIT, pubsub: NO_LIMIT },
  };
  readonly statistics = { netInput: 0, netOutput: 0 };
  readonly isOpen: boolean;
  #nextId = 1;

  constructor(isOpen: boolean) {
    this.isOpen = isOpen;
  }

  now = () => asMonotonicMs(0);
  dispatch = () => {};
  noteInput = () => null;
  world = {};
  closed = () => {};
  complain = () => {};
  pubsub = { forget: () => {}, tracking: { sendDeferred: (): void => {} } };
  runRead = () => null;
  readIsReady = () => false;
  runForced = () => null;
  dirty = () => {};
  countError = () => {};
  replied = () => {};
  endBlocked = () => {};
  later = () => {};
  putBack = () => {};

  identify(): void {}

  newSession(transport: Transport): Session {
    return new Session({
      id: this.#nextId++,
      host: this,
      transport,
      port: FAKE_PORT,
      authenticated: this.isOpen,
    });
  }
}

interface HouseOptions {
  readonly isOpen: boolean;
  readonly files?: number;
  readonly tls?: boolean;
}

/** A server with a `maxclients` of 3. */
class House {
  readonly clients: Clients;
  /** Ids of the closed connections, in order. */
  readonly gone: number[] = [];
  /** Bytes of replies that the next client leaves unread. */
  unread = 0;
  readonly #host: Host;
  readonly #tls: boolean;

  constructor({ isOpen, files = 10_000, tls = false }: HouseOptions) {
    this.#host = new Host(isOpen);
    this.#tls = tls;
    const clock = { ...NO_CLOCK, monotonic: this.#host.now };
    this.clients = new Clients(() => {}, {
      clock,
      process: { ...NO_PROCESS, maxOpenFiles: files },
    });
  }

  /** A client connects; undefined: it was refused. */
  enter(): Connection | undefined {
    const place = this.clients.makePlace(3);
    if (place === 'none') return undefined;
    const socket: Socket = {
      remote: NOBODY,
      local: NOBODY,
      security: null,
      buffered: this.unread,
      write: () => true,
      writev: () => true,
      pause: () => {},
      resume: () => {},
      end: () => {},
      destroy: () => this.gone.push(connection.session.id),
      reset: () => {},
      setKeepAlive: () => {},
    };
    const connection = new Connection(this.#host, socket, {
      tls: this.#tls,
      handler: FAKE_PORT,
    });
    connection.session.isSurplus = place === 'reserved';
    this.clients.add(connection);
    return connection;
  }

  enterMany(count: number): void {
    for (let i = 0; i < count; i++) this.enter();
  }

  wait(rounds: number): void {
    for (let i = 0; i < rounds; i++) this.clients.closeGuests(3);
  }
}

t.test('strangers make way for whoever comes, the oldest first', async (t) => {
  const house = new House({ isOpen: false });
  const member = house.enter();
  if (member !== undefined) member.session.authenticated = true;
  house.enterMany(5);
  t.same(house.gone, [2, 3, 4]);
  t.equal(house.enter()?.session.isSurplus, false, 'a place like any other');
  t.equal(house.clients.count, 3);
});

t.test('who does not log in must go after a while, and who does may stay', async (t) => {
  const house = new House({ isOpen: false });
  const member = house.enter();
  house.enter();
  house.wait(ROUNDS - 1);
  t.same(house.gone, []);
  if (member !== undefined) member.session.authenticated = true;
  house.wait(1);
  t.same(house.gone, [2]);
  house.wait(2 * ROUNDS);
  t.same(house.gone, [2]);
});

t.test(
  'who has not agreed on encryption is a stranger, though no password is needed',
  async (t) => {
    const house = new House({ isOpen: true, tls: true });
    const member = house.enter();
    member?.secured();
    house.enterMany(5);
    t.same(house.gone, [2, 3, 4]);
    t.equal(house.enter()?.session.isSurplus, false, 'a place like any other');
    house.wait(ROUNDS);
    t.same(house.gone, [2, 3, 4, 5, 6, 7], 'the member stays');
  },
);

t.test('when all places are taken, somebody still gets in, however many try', async (t) => {
  const house = new House({ isOpen: true });
  house.enterMany(3 + 32);
  t.same(house.gone, []);
  t.equal(house.enter()?.session.isSurplus, true);
  t.same(house.gone, [4], 'the oldest of those that are too many');
  house.enterMany(1000);
  t.equal(house.clients.count, 3 + 32);
  t.ok(house.clients.get(1) && house.clients.get(2) && house.clients.get(3));
});

t.test('who is one too many goes after a while, or stays if others have left', async (t) => {
  const house = new House({ isOpen: true });
  house.enterMany(5);
  const [first] = house.clients.all();
  if (first !== undefined) house.clients.remove(first);
  house.wait(1);
  t.same(
    [...house.clients.all()].map(({ session }) => session.isSurplus),
    [false, false, true, true],
  );
  house.wait(ROUNDS);
  t.same(house.gone, [4, 5]);
  house.enterMany(3);
  for (const id of [2, 3]) {
    const connection = house.clients.get(id);
    if (connection !== undefined) house.clients.remove(connection);
  }
  house.wait(2 * ROUNDS);
  t.same(house.gone, [4, 5], 'there is room for all');
});

t.test('clients leave files to open for the node itself', async (t) => {
  t.equal(new House({ isOpen: true, files: 10_000 }).clients.possible, 8868);
  t.equal(new House({ isOpen: true, files: 500 }).clients.possible, 218);
  const house = new House({ isOpen: true, files: 68 });
  house.enterMany(100);
  t.equal(house.clients.count, 2 + 32);
});

t.test('when all together hold too much, those with the most go', async (t) => {
  const house = new House({ isOpen: true });
  for (const unread of [10, 500, 30, 400]) {
    house.unread = unread;
    house.enter();
  }
  house.clients.closeLargest(940);
  t.same(house.gone, []);
  const spared = house.clients.get(4);
  if (spared !== undefined) spared.session.noEvict = true;
  house.clients.closeLargest(435);
  t.same(house.gone, [2, 3], 'but not who asked to be spared');
});
