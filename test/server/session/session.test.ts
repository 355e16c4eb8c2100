import t from 'tap';
import { EncodedReply, type Reply } from '../../../src/resp/reply.ts';
import {
  REPLY_FROM_ELSEWHERE,
  REPLY_OF_READ,
  REPLY_OF_WRITE,
} from '../../../src/server/session/reply-state.ts';
import {
  PendingReply,
  Session,
  type SessionHost,
  type Transport,
} from '../../../src/server/session/session.ts';

class Host implements SessionHost {
  readonly access = { acknowledge: (): void => {} };
  readonly settings = {};
  readonly fairTurns = { slice: Number.POSITIVE_INFINITY };
  ready = false;
  isOpen = true;
  closed = 0;
  readonly log: string[] = [];
  readonly ran: PendingReply[] = [];
  runRead(pending: PendingReply): Reply {
    this.ran.push(pending);
    return 'read';
  }
  readIsReady(): boolean {
    return this.ready;
  }
  runForced(): Reply {
    return null;
  }
  dirty(): void {}
  countError(): void {}
  replied(): void {}
  putBack(): void {}
  unblock(): void {}
  readonly pubsub = { forget: () => {}, tracking: { sendDeferred: (): void => {} } };
  complain(text: string): void {
    this.log.push(text);
  }
}

function session(): { host: Host; session: Session } {
  const host = new Host();
  const transport: Transport = {
    kind: 'socket',
    flush: () => {},
    close: () => {
      host.closed++;
    },
    hold: () => {},
    release: () => {},
  };
  return { host, session: new Session({ id: 1, host, transport, port: {}, authenticated: true }) };
}

t.test('reads before an applied write run, those behind it wait', async (t) => {
  const { host, session: client } = session();
  const [first, second] = [
    new PendingReply(client, REPLY_OF_READ),
    new PendingReply(client, REPLY_OF_READ),
  ];
  const write = new PendingReply(client, REPLY_OF_WRITE);
  for (const pending of [first, write, second]) client.replies.enqueue(pending);
  write.beforeApply();
  t.same(
    host.ran.map((pending) => pending === first),
    [true],
  );
  client.finish(write, 1);
  t.ok(client.replies.hasWaitingRead);
  host.ready = true;
  client.replies.drain();
  t.ok(client.replies.hasWaitingRead, 'not inside the entry');
  write.afterApply();
  t.notOk(client.replies.hasWaitingRead);
  t.equal(client.pending, 0);
  t.equal(client.replies.out.view().toString(), '$4\r\nread\r\n:1\r\n$4\r\nread\r\n');
});

t.test('a read before a write whose outcome is unknown fails, since it may be stale', async (t) => {
  const { host, session: client } = session();
  const write = new PendingReply(client, REPLY_OF_WRITE);
  for (const pending of [new PendingReply(client, REPLY_OF_READ), write])
    client.replies.enqueue(pending);
  write.outcomeUnknown();
  t.same(host.ran, []);
  t.match(client.replies.out.view().toString(), /^-TIMEOUT .*\r\n-TIMEOUT .*\r\n$/);
});

t.test('applied writes cost the same however many commands wait before them', async (t) => {
  const { session: client } = session();
  client.replies.enqueue(new PendingReply(client, REPLY_FROM_ELSEWHERE));
  const writes = Array.from({ length: 1000 }, () => new PendingReply(client, REPLY_OF_WRITE));
  for (const write of writes) client.replies.enqueue(write);
  let visits = 0;
  for (const write of writes) {
    const { state } = write;
    const get = () => {
      visits++;
      return state;
    };
    Object.defineProperty(write, 'state', { get });
  }
  for (const write of writes) write.beforeApply();
  t.ok(visits <= 2 * writes.length, `${visits} visits, where scans would make half a million`);
});

t.test('a reply too large for any buffer closes the connection, not the node', async (t) => {
  const { host, session: client } = session();
  client.reply('before');
  const { length } = client.replies.out;
  client.replies.out.raw = (): void => {
    throw new RangeError('no buffer is so large');
  };
  client.reply(['begun', new EncodedReply(Buffer.alloc(8))]);
  t.equal(client.replies.out.length, length, 'nothing of it is sent');
  t.equal(host.closed, 1);
  t.match(host.log, [/too large/]);
});

t.test('RESET asks whether a password is needed now, not whether one was', async (t) => {
  const { host, session: client } = session();
  client.replyMode = 'skip-next';
  client.reset();
  t.equal(client.replyMode, 'skip-next', 'RESET itself is what is skipped');
  t.ok(client.authenticated);
  host.isOpen = false;
  client.reset();
  t.notOk(client.authenticated);
  host.isOpen = true;
  client.reset();
  t.ok(client.authenticated);
});

t.test('a read that was answered by others does not wait any more', async (t) => {
  const { session: client } = session();
  const pendings = [
    new PendingReply(client, REPLY_OF_READ),
    new PendingReply(client, REPLY_OF_READ),
  ];
  for (const pending of pendings) client.replies.enqueue(pending);
  t.ok(client.replies.hasWaitingRead);
  for (const pending of pendings) client.finish(pending, 'moved');
  t.equal(client.pending, 0);
  t.notOk(client.replies.hasWaitingRead);
});
