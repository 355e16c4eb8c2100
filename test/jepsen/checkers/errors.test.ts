import t from 'tap';
import type { Operation } from '../history.ts';
import { checkErrors, type Mode } from './errors.ts';

const REDIRECTING: Mode = { system: 'balsa', isProxied: false };
const PROXIED: Mode = { system: 'balsa', isProxied: true };

function failed(error: string, start = 10_500, failedAt = start + 1): Operation {
  return {
    process: 0,
    node: 'n1',
    start,
    end: failedAt,
    failedAt,
    outcome: 'failed',
    action: null,
    error,
  };
}

/** The fault lasts from second 10 to second 12. */
function passes(operation: Operation, fault: string, mode = REDIRECTING): boolean {
  return checkErrors([operation], [{ name: fault, start: 10_000, end: 12_000 }], mode).length === 0;
}

t.test('errors that a fault causes are no violation', async (t) => {
  t.ok(passes(failed('TIMEOUT no reply from leader'), 'kill-leader'));
  t.ok(
    passes(
      failed('EXECABORT Transaction discarded because of: CLUSTERDOWN No raft leader'),
      'kill-all',
    ),
  );
  t.ok(passes(failed('MISCONF the disk is full'), 'disk-full'));
  t.ok(passes(failed('NOCLUSTER No Raft Cluster'), 'members-wipe'));
  t.same(checkErrors([failed('Connection closed'), failed('read ECONNRESET')], [], PROXIED), []);
});

t.test('a fault explains errors only while it lasts, and shortly afterwards', async (t) => {
  const at = (start: number, end?: number) =>
    passes(failed('TIMEOUT no reply', start, end), 'kill-one');
  t.same([at(9000), at(9000, 10_100), at(15_900), at(16_100)], [false, true, true, false]);
  t.equal(checkErrors([failed('TIMEOUT no reply')], [], REDIRECTING).length, 1);
});

t.test('a fault explains only what it can cause in that mode', async (t) => {
  t.notOk(passes(failed('TIMEOUT no reply'), 'snapshots'));
  t.notOk(passes(failed('CLUSTERDOWN Hash slot not served'), 'moves'));
  t.notOk(passes(failed('MISCONF the disk is full'), 'kill-one'));
  t.notOk(passes(failed('UNBLOCKED the leader has changed'), 'kill-leader'));
  t.ok(passes(failed('MOVED 1 n2:1'), 'kill-leader'));
  t.notOk(passes(failed('MOVED 1 n2:1'), 'kill-leader', PROXIED));
  t.notOk(passes(failed('TIMEOUT no reply'), 'transfer', PROXIED));
  t.notOk(passes(failed('READONLY replica'), 'kill-leader'));
  t.ok(passes(failed('READONLY replica'), 'promotion', { system: 'redis', isProxied: false }));
});

t.test('TRYAGAIN needs an outage, and the standalone port', async (t) => {
  const refused = failed('TRYAGAIN the command has not run');
  const standalone = { ...PROXIED, isStandalone: true };
  t.ok(passes(refused, 'kill-coordinator', standalone));
  t.notOk(passes(refused, 'moves', standalone));
  t.notOk(passes(refused, 'kill-coordinator', PROXIED));
});

t.test('any other error reply is reported once', async (t) => {
  const script = failed('ERR user_script:1: attempt to call a nil value');
  const aborted = failed('EXECABORT Transaction discarded because of: NOPERM no');
  const history = [script, script, aborted, failed('TIMEOUT no reply')];
  t.same(
    checkErrors(history, [], { system: 'unknown', isProxied: false }).map(
      ({ operations }) => operations,
    ),
    [[script], [aborted]],
  );
});
