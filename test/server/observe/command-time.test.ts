import t from 'tap';
import { CommandTime } from '../../../src/server/observe/command-time.ts';

t.test('a command that has been cheap for long is expected to be slow once it is', async (t) => {
  const time = new CommandTime({ name: 'sort_ro', flags: ['readonly'], complexity: 'O(N)' });
  const run = (count, microseconds) => {
    for (let i = 0; i < count; i++) {
      time.calls++;
      time.measured(microseconds, false);
    }
    return time.expected;
  };
  t.equal(run(100_000, 2), 2);
  t.ok(run(10, 40_000) > 10_000);
  t.ok(run(1000, 2) < 10, 'and cheap again afterwards');
});
