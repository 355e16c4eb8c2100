import t from 'tap';
import { payloadStart } from '../../../raftlog/index.ts';
import { EntryHeader } from '../../../src/replica/entry-header.ts';
import { interruption } from '../../../src/replica/outcomes/interruption.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { reclaim, resumedAt, unblockedReply } from '../../../src/server/proxy/resending.ts';
import { pendingOf } from './commands.ts';

t.test('a proposal becomes the command that was sent, or else the one in its entry', async (t) => {
  const { pending, body } = pendingOf({}, 'SET a 1');
  const header = new EntryHeader();
  const record = Buffer.concat([Buffer.alloc(payloadStart(0) + header.bytes), body]);
  header.write(record, payloadStart(0));
  const reclaimed = (sent) =>
    reclaim({ ...pending, record, recordStart: 0, bytes: record.length, sent });
  const original = encodeCommand(['SET', 'a', 'as sent']);
  t.same([reclaimed(null), reclaimed(original)], [body, original]);
});

t.test('a blocking command goes on at its position, if it has one', async (t) => {
  const read = (id) => encodeCommand(['XREAD', 'BLOCK', '0', 'STREAMS', 'a', id]);
  t.same([resumedAt(read('$'), ['1-1']), resumedAt(read('$'), [])], [read('1-1'), read('$')]);
});

t.test('an unblocked command gets an error, its timeout or an interruption', async (t) => {
  const { pending } = pendingOf({}, 'BLPOP a 0');
  t.match(unblockedReply(pending, 'error').text, /^UNBLOCKED/);
  t.equal(unblockedReply(pending, 'timeout'), pending.command.blocking.timedOut);
  t.same(unblockedReply(pending, 'hung-up'), interruption());
  t.same(unblockedReply({ command: { kind: 'local' } }, 'timeout'), interruption());
});

t.test('it keeps nothing of its entry: no origin, and no wrapper of this leader', async (t) => {
  const { pending, body } = pendingOf({}, 'SET a 1');
  const { command } = pending;
  const wrapped = { command: { kind: 'write', name: 'raft.as' }, request: { command } };
  reclaim(Object.assign(pending, wrapped, { header: {}, record: body, sent: body }));
  t.same([pending.command === command, pending.header, pending.record], [true, null, null]);
});
