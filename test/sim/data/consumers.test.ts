/** Which changes to a stream rerun the consumers that wait for it. */
import t from 'tap';
import { Pending, pass, type Scene, scene } from '../scene.ts';
import { LEVEL_1, nodesAgree, restartFromSnapshot, say } from './talk.ts';

const WITHOUT_NEWS: readonly string[] = [
  'XREADGROUP GROUP g c STREAMS s >',
  'XREADGROUP GROUP g new STREAMS s >',
  'XREADGROUP GROUP g c STREAMS s 0',
  'XACK s g 1',
  'XCLAIM s g d 0 2',
  'XAUTOCLAIM s g e 0 0',
  'XDEL s 1',
  'XACKDEL s g IDS 1 2',
  'XTRIM s MAXLEN 0',
  'XGROUP CREATE s other $',
  'XGROUP CREATECONSUMER s g f',
  'XGROUP DELCONSUMER s g f',
];

/** Delivers three entries to `c`, then lets `a` wait. */
function startWaiting(s: Scene): Pending {
  say(s, 'XGROUP CREATE s g $ MKSTREAM');
  for (const id of [1, 2, 3]) say(s, `XADD s ${id} f v`);
  say(s, 'XREADGROUP GROUP g c STREAMS s >');
  const waiting = new Pending(s.other, ...'XREADGROUP GROUP g a BLOCK 0 STREAMS s >'.split(' '));
  pass(s.cluster, 50);
  return waiting;
}

/** A rerun shows in the idle time of the consumer. */
function reruns(s: Scene, line: string): boolean {
  pass(s.cluster, 1000);
  say(s, line);
  return idleTime(s) < 1000;
}

function idleTime(s: Scene): number {
  const [first = []] = say(s, 'XINFO CONSUMERS s g') as unknown[][];
  return Number(first[first.indexOf('idle') + 1]);
}

t.test('changes that bring nothing to read rerun nobody, and reach snapshots', async (t) => {
  const s = scene(1);
  const waiting = startWaiting(s);
  restartFromSnapshot(s);
  t.strictSame(
    WITHOUT_NEWS.filter((line) => reruns(s, line)),
    [],
  );
  restartFromSnapshot(s);
  for (const name of ['c', 'last']) say(s, `XREADGROUP GROUP g ${name} STREAMS s >`);
  restartFromSnapshot(s);
  t.ok(nodesAgree(s));
  say(s, 'XADD s 4 f v');
  pass(s.cluster, 50);
  t.strictSame(waiting.reply, [['s', [['4-0', ['f', 'v']]]]]);
});

t.test('at level 1 each of them reruns the waiters', async (t) => {
  const s = scene(2, LEVEL_1);
  startWaiting(s);
  t.strictSame(
    WITHOUT_NEWS.filter((line) => reruns(s, line)),
    WITHOUT_NEWS,
  );
});

for (const [line, reply] of [
  ['XGROUP SETID s g 2', [['s', [['3-0', ['f', 'v']]]]]],
  ['XGROUP DESTROY s g', 'NOGROUP'],
  ['PEXPIRE s 1', 'NOGROUP'],
  ['SET s 1', 'WRONGTYPE'],
] as const) {
  t.test(`${line} ends the wait`, async (t) => {
    const s = scene(3);
    const waiting = startWaiting(s);
    say(s, line);
    pass(s.cluster, 500);
    t.strictSame(waiting.reply, reply);
  });
}

t.test('a consumer that others are served before is marked as seen once a second', async (t) => {
  const s = scene(4);
  startWaiting(s);
  restartFromSnapshot(s);
  const idleAfterLosing = (): number => {
    for (const line of ['MULTI', 'XADD s * f v', 'XREADGROUP GROUP g c STREAMS s >', 'EXEC'])
      say(s, line);
    return idleTime(s);
  };
  t.ok(idleAfterLosing() < 300);
  pass(s.cluster, 300);
  t.ok(idleAfterLosing() >= 300);
  t.ok(nodesAgree(s), 'also on the node whose waiter comes from a snapshot');
});
