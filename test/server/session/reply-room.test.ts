import t from 'tap';
import { type ReplyKind, ReplyRoom } from '../../../src/server/session/reply-room.ts';

const MB = 2 ** 20;

function fixture(held: number): {
  readonly grants: (replyKind: ReplyKind, megabytes: number) => boolean;
  readonly state: { counts: number };
} {
  const state = { counts: 0 };
  const room = new ReplyRoom({
    limit: () => 100 * MB,
    held: () => {
      state.counts++;
      return held;
    },
    countError: () => {},
    replied: () => {},
  });
  room.counted(held);
  const client = { isNode: false, noEvict: false, transport: { kind: 'socket' } };
  return { grants: (replyKind, size) => room.grants({ client, replyKind }, size * MB), state };
}

t.test(
  'clients are counted only when the replies since the last count reach the limit',
  async (t) => {
    const { grants, state } = fixture(0);
    for (let i = 0; i < 1000; i++) if (!grants('read', 1)) t.fail('it has room');
    t.equal(state.counts, 9);
  },
);

t.test('readers that fill the room take no reply from writes, and no message', async (t) => {
  const { grants } = fixture(100 * MB);
  t.same([grants('read', 1), grants('write', 40), grants('write', 60)], [false, true, false]);
  const overfull = fixture(500 * MB);
  t.same([overfull.grants('write', 1), overfull.grants('push', 200)], [true, true]);
});
