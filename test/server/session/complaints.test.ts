import t from 'tap';
import { asMonotonicMs } from '../../../src/base/ids.ts';
import { Complaints } from '../../../src/server/session/complaints.ts';

t.test('strangers cannot fill the log: what is left out is counted', async (t) => {
  let now = 0;
  const lines: string[] = [];
  const complaints = new Complaints(
    () => asMonotonicMs(now),
    (text) => lines.push(text),
  );
  for (let i = 0; i < 1000; i++) complaints.add(`first ${i}`);
  t.equal(lines.length, 10);
  t.equal(lines[9], 'first 9');
  now = 10_000;
  complaints.add('later');
  t.same(lines.slice(10), ['990 log lines about clients suppressed', 'later']);
  complaints.add('once more');
  t.equal(lines.at(-1), 'once more');
});

t.test('names that strangers give themselves cannot spoil the log', async (t) => {
  const lines: string[] = [];
  const complaints = new Complaints(
    () => asMonotonicMs(0),
    (text) => lines.push(text),
  );
  complaints.add('user \x1b[2J\x9b\n');
  t.same(lines, ['user ?[2J??']);
  complaints.add('x'.repeat(100_000));
  t.ok((lines[1] ?? '').length < 1000);
});
