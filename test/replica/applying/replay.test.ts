import t from 'tap';
import { ReplayDetector } from '../../../src/replica/applying/replay.ts';

t.test('a large or an old backlog is a replay, and one that keeps moving is none', async (t) => {
  t.ok(new ReplayDetector().isReplaying(0, 50_000, 0));
  const answers = (lag) => {
    const detector = new ReplayDetector();
    const all = Array.from({ length: 30 }, (_, i) => detector.isReplaying(i, i + lag, 50 * i));
    return [...new Set(all.slice(6)), detector.isReplaying(40, 40, 1500)];
  };
  t.same(answers(2), [false, false]);
  t.same(answers(10), [true, false]);
});
