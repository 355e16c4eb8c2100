/**
 * What strangers may send where nodes and programs that know Sentinel are expected, in large numbers:
 * nothing may throw, and nothing may change. `SEED=n` repeats a run, `INPUTS=n` sets its length.
 */
import t from 'tap';
import { asNodeId, asTerm, NO_INDEX, NO_NODE } from '../../src/base/ids.ts';
import { Prng } from '../../src/base/prng.ts';
import { sentinelTable } from '../../src/commands/sentinel/sentinel-table.ts';
import {
  FRAME_MESSAGE,
  FRAME_PUBLISHED,
  FrameReader,
  frameHead,
} from '../../src/replica/links/frame.ts';
import { decodeHead } from '../../src/replica/links/message-codec.ts';
import {
  messageFrame,
  readMessageFrame,
  readSubscribers,
} from '../../src/replica/links/published.ts';
import { decodeTransfer, encodeTransfer } from '../../src/replica/snapshot/transfer/frames.ts';
import { isError, OK, type Reply } from '../../src/resp/reply.ts';
import {
  commandNumbers,
  packNumbers,
  unpackCommandHead,
  unpackReplyHead,
} from '../../src/server/proxy/protocol.ts';
import { FakeContext } from '../support/fake-local-context.ts';
import { SEED } from '../support/seed.ts';
import { formed } from '../support/sent.ts';

t.setTimeout(600_000);

const INPUTS = Number(process.env['INPUTS'] ?? 50_000);
const MEGABYTE = 1024 * 1024;
/** Garbage, too, where it cannot be collected on demand. */
const MEMORY_SLACK_BYTES = 256 * MEGABYTE;

/** A copy with some bytes changed, cut out or doubled. */
function damaged(random: Prng, bytes: Buffer): Buffer {
  const copy = Buffer.from(bytes);
  for (let i = random.below(4); i >= 0; i--) copy[random.below(copy.length)] = random.below(256);
  const cut = random.below(copy.length);
  if (random.below(3) > 0) return copy;
  return Buffer.concat([copy.subarray(0, cut), copy.subarray(random.below(copy.length))]);
}

/** Bytes in use, without garbage if Node.js was started with `--expose-gc`. */
function inUse(): number {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

t.test('frames of other nodes', (t) => {
  const random = new Prng(SEED, 1);
  const text = Buffer.from('[[1,"10.0.0.1",7000]]');
  const message = { kind: 'channel', channel: 'news', text: 'hello' } as const;
  const command = {
    session: 1,
    request: 2,
    attempt: 0,
    term: asTerm(3),
    deadline: 4.5,
    db: 0,
    protocol: 2 as const,
    origin: { incarnation: 5, acknowledged: 6, waited: 7 },
  };
  const samples = [
    Buffer.concat(messageFrame(message, NO_INDEX)),
    Buffer.concat(encodeTransfer({ kind: 'ack', number: 3 })),
    frameHead(FRAME_PUBLISHED, text, 0),
    frameHead(FRAME_MESSAGE, packNumbers(commandNumbers(command)), 0),
    frameHead(FRAME_MESSAGE, packNumbers([4, 1, 2, 3, 4, 5, 6]), 0),
  ];
  const before = inUse();
  for (let i = 0; i < INPUTS; i++) {
    const reader = new FrameReader();
    reader.push(damaged(random, samples[i % samples.length] as Buffer));
    for (let n = reader.next(); n !== null && n !== 'malformed'; n = reader.next()) {
      for (const read of [readMessageFrame, readSubscribers, decodeTransfer]) read(n);
      for (const read of [decodeHead, unpackCommandHead, unpackReplyHead]) read(n.header);
    }
  }
  const grown = inUse() - before;
  t.ok(grown < MEMORY_SLACK_BYTES, `memory grew by ${grown} bytes`);
  t.end();
});

t.test('greetings', (t) => {
  const random = new Prng(SEED, 2);
  const { cluster, leader, simulation } = formed(1, 3);
  cluster.client([leader.address]).send(['PING'], () => {});
  simulation.run(simulation.now + 100);
  const { server } = leader;
  const replica = server?.node.replica;
  const [connection] = server?.clients.all() ?? [];
  const session = connection?.session;
  if (server === null || !replica || session === undefined) {
    throw new Error('nobody is there');
  }
  const { term } = replica.raft;
  const hello = { ...replica.hello(replica.self, 'consensus'), from: 4242, nonce: '0'.repeat(32) };
  const sample = Buffer.from(JSON.stringify(hello));
  for (let i = 0; i < INPUTS; i++) {
    const words = [damaged(random, sample).toString('latin1')];
    if (random.below(4) === 0) words.push('f'.repeat(random.below(70)));
    const reply = server.peerDoor.accept(session, words) as Reply;
    if (!isError(reply) && !JSON.stringify(reply).includes('CHALLENGE')) t.fail(words.join(' '));
  }
  t.equal(replica.raft.term, term);
  t.equal(replica.member(asNodeId(4242)), undefined);
  t.end();
});

t.test('questions to Sentinels', (t) => {
  const random = new Prng(SEED, 3);
  const names = ['mymaster'];
  const context = new FakeContext(
    sentinelTable({
      names,
      note: () => {},
      noteMaster: () => {},
      knows: () => true,
      lastLeader: NO_NODE,
      patienceMs: 1000,
      whenLed: (done) => done(),
      failover: (done) => done(OK),
    }),
  );
  const first = context.table.list().map(({ name }) => name);
  const second = ['masters', 'master', 'replicas', 'sentinels', 'reset', 'ckquorum', 'help', 'x'];
  const more = ['mymaster', '*', '[a-', '', '0', '-1', '\0', 'ÿ', 'x'.repeat(1000)];
  const pick = (from: readonly string[]): string => from[random.below(from.length)] ?? '';
  for (let i = 0; i < INPUTS; i++) {
    const words = [random.below(3) > 0 ? 'sentinel' : pick(first), pick(second)];
    for (let left = random.below(5); left > 0; left--) words.push(pick(more));
    context.call(...words);
    context.later.length = 0;
  }
  t.same(names, ['mymaster']);
  t.end();
});
