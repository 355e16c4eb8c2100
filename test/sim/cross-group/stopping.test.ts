import t from 'tap';
import { threeGroups } from './three-groups.ts';

/** The only node of group 1 stops, but has to wait for a write that group 2 holds. */
function draining() {
  const { s, connect } = threeGroups(1, [1, 1, 1]);
  const stopping = s.leader(1);
  s.must(s.leader(2), 'CLIENT', 'PAUSE', 5000);
  const waiting = connect(stopping);
  waiting.send('SET', 'a', 1);
  s.pass(50);
  stopping.machine.call(() => stopping.server.shutdown('graceful'));
  s.pass(50);
  return { s, connect, stopping, waiting };
}

t.test('a leader that waits for its last replies lets other groups connect', async (t) => {
  const { s, connect, stopping, waiting } = draining();
  const other = s.leader(0);
  other.crash('kill');
  other.restart();
  s.pass(500);
  t.equal(connect(other).call('SET', 'c', 1), 'OK');
  t.same(waiting.heard, [], 'that was before the pause ended');
  s.pass(5000);
  t.same([waiting.heard, stopping.machine.running], [['OK'], false]);
});

t.test('it holds new commands, and runs them if the shutdown is aborted', async (t) => {
  const { s, connect, stopping } = draining();
  const late = connect(stopping);
  late.send('INCR', 'c');
  late.send('PING');
  s.pass(500);
  t.same(late.heard, []);
  const operator = connect(stopping, 6379);
  // Client libraries and redis-cli begin with such commands.
  t.equal(operator.call('CLIENT', 'SETINFO', 'LIB-NAME', 'node-redis'), 'OK');
  t.ok(Array.isArray(operator.call('COMMAND', 'DOCS', 'GET')));
  t.match(operator.call('INFO', 'server'), /redis_version/);
  t.equal(operator.call('SHUTDOWN', 'ABORT'), 'OK');
  s.pass(100);
  t.same(late.heard, [1, 'PONG']);
});

t.test('SHUTDOWN NOW ends its wait', async (t) => {
  const { s, connect, stopping } = draining();
  connect(stopping, 6379).send('SHUTDOWN', 'NOW');
  s.pass(100);
  t.notOk(stopping.machine.running);
});

t.test('clients that connect meanwhile, write and close do not prolong it', async (t) => {
  const { s, connect, stopping } = draining();
  const late = connect(stopping);
  late.send('INCR', 'c');
  late.halfClose();
  s.pass(200);
  t.same([late.heard, late.isClosed], [[], true]);
});
