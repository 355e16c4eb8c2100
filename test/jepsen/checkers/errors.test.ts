import t from 'tap';
import type { Operation } from '../history.ts';
import { checkErrors } from './errors.ts';

function failed(error: string): Operation {
  return { process: 0, node: 'n1', start: 0, end: 1, outcome: 'failed', action: null, error };
}

t.test('errors that faults cause are no violation', async (t) => {
  const errors = [
    'TIMEOUT no reply from leader',
    'EXECABORT Transaction discarded because of: CLUSTERDOWN No raft leader',
    'Connection closed',
    'read ECONNRESET',
  ];
  t.same(checkErrors(errors.map(failed)), []);
});

t.test('any other error reply is reported once', async (t) => {
  const script = failed('ERR user_script:1: attempt to call a nil value');
  const aborted = failed('EXECABORT Transaction discarded because of: NOPERM no');
  t.same(
    checkErrors([script, script, aborted]).map(({ operations }) => operations),
    [[script], [aborted]],
  );
});
