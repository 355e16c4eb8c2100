import t from 'tap';
import { Pipeline } from '../../../../src/features/sharding/cross-group/pipeline.ts';
import { ErrorReply } from '../../../../src/resp/reply.ts';

/** A client that has pipelined writes with these names to one group, as a chain. */
function chainOf(...names: string[]) {
  const events: string[] = [];
  const answering = [];
  const send = ({ part }, _client, answered) => {
    events.push(`send ${part}`);
    answering.push(answered);
  };
  const parts = {
    cluster: { newId: () => 'id', applied: () => 1 },
    host: { own: { borrow: () => ({}), giveBack: () => {} } },
    caller: { send },
  };
  const pipeline = new Pipeline(parts, (job, done) => done(`${job.name} alone`));
  for (const name of names) {
    pipeline.add({
      name,
      refusal: null,
      pending: { session: {} },
      get isOneEntry() {
        return this.refusal === null;
      },
      plan: { home: 'a', parts: new Map([['a', name]]), replies: (byGroup) => byGroup.get('a') },
      replyOf: ({ replies, error }) => error?.text ?? replies[0],
      done: (reply) => events.push(`reply ${reply}`),
    });
  }
  events.length = 0;
  /** Answers the oldest calls with these statuses, and returns what has followed from that. */
  return (...statuses: string[]): string[] => {
    const refusal = { status: 'refused', reason: 'error', replies: [new ErrorReply('TRYAGAIN')] };
    for (const status of statuses)
      answering.shift()(status === 'refused' ? refusal : { status, replies: [status] });
    return events.splice(0);
  };
}

t.test('a chained write whose outcome is unknown is never run again', async (t) => {
  t.same(chainOf('x', 'y')('unknown', 'ok'), ['reply unknown', 'reply ok']);
});

t.test('one that has not run goes on alone, before those that it has stopped', async (t) => {
  const answer = chainOf('x', 'y', 'z');
  t.same(answer('ok', 'moved'), ['reply ok']);
  t.same(answer('fenced'), ['reply y alone', 'send z']);
  t.same(answer('ok'), ['reply ok']);
});

t.test(
  'one that the leader has refused is repeated only if no later one may have run',
  async (t) => {
    t.same(chainOf('x', 'y')('refused', 'fenced'), ['reply x alone', 'send y']);
    for (const later of ['ok', 'unknown'])
      t.same(chainOf('x', 'y')('refused', later), ['reply TRYAGAIN', `reply ${later}`]);
    t.same(chainOf('x', 'y')('busy', 'unknown'), ['reply unknown', 'reply x alone']);
  },
);
