import t from 'tap';
import type { Command } from '../../../src/commands/command.ts';
import { OOM } from '../../../src/commands/errors.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { DISK_LOW, LOG_FULL } from '../../../src/replica/space/verdict.ts';
import { Args } from '../../../src/resp/args.ts';
import type { ErrorReply } from '../../../src/resp/reply.ts';
import { allGates, diskGate, type GateFacts } from '../../../src/server/dispatch/gates.ts';
import { Session } from '../../../src/server/session/session.ts';
import { FAKE_PORT } from '../session/fake-port.ts';

const TABLE = wholeTable();
const FINE: GateFacts = {
  clusterIsHealthy: true,
  growthRefusal: null,
  logRefusal: null,
  lacksReplicas: false,
  isInternal: () => false,
  mayChangeNothing: () => false,
  isForOtherGroups: () => false,
  scriptPolicy: { refusal: () => null },
  access: { refuse: () => null },
};

function session(authenticated: boolean): Session {
  const transport = {
    kind: 'socket' as const,
    flush: () => {},
    close: () => {},
    hold: () => {},
    release: () => {},
  };
  const host = {
    runRead: () => null,
    readIsReady: () => false,
    runForced: () => null,
    dirty: () => {},
    countError: () => {},
    replied: () => {},
    putBack: () => {},
    unblock: () => {},
    complain: () => {},
    access: { acknowledge: () => {} },
    pubsub: { forget: () => {}, tracking: { sendDeferred: (): void => {} } },
    isOpen: true,
    settings: {},
  };
  return new Session({ id: 1, host, transport, port: FAKE_PORT, authenticated });
}

/** The first refusal, in the order of the gates. */
function refusal(command: Command, facts: GateFacts, authenticated = true): ErrorReply | null {
  return allGates(command, session(authenticated), facts, new Args());
}

function named(name: string): Command {
  const command = TABLE.get(name);
  if (command === undefined) throw new Error(name);
  return command;
}

t.test('with space and memory every command passes', async (t) => {
  for (const command of TABLE.list()) t.equal(refusal(command, FINE), null, command.name);
});

t.test('without space for the log, commands that write are refused, and no others', async (t) => {
  const facts = { ...FINE, logRefusal: LOG_FULL };
  for (const command of TABLE.list()) {
    const expected = command.flags.includes('write') ? LOG_FULL : null;
    t.equal(refusal(command, facts), expected, command.name);
  }
  t.match(LOG_FULL.text, /^MISCONF The Raft log cannot be written: No space left on device\. /);
});

t.test('a command that may change nothing meets the gate for disk space last', async (t) => {
  const gates = (changes, name = 'set') => {
    const facts = { ...FINE, mayChangeNothing: ({ group }) => group === 'string', ...changes };
    return [refusal(named(name), facts), diskGate(named(name), facts)];
  };
  t.strictSame(gates({ logRefusal: LOG_FULL }), [null, LOG_FULL]);
  t.strictSame(gates({ growthRefusal: DISK_LOW }), [null, DISK_LOW]);
  t.strictSame(gates({ growthRefusal: DISK_LOW }, 'getdel'), [null, null]);
  t.strictSame(gates({ logRefusal: LOG_FULL }, 'flushdb'), [LOG_FULL, null]);
  t.strictSame(gates({ growthRefusal: OOM }), [OOM, null], 'memory is checked first, as in Redis');
  t.match(gates({ logRefusal: LOG_FULL, lacksReplicas: true })[0].text, /^NOREPLICAS/);
});

t.test(
  'who has not logged in is told that, and want of memory goes before want of space',
  async (t) => {
    const facts = { ...FINE, growthRefusal: OOM, logRefusal: LOG_FULL };
    t.match(refusal(named('set'), facts, false)?.text, /^NOAUTH/);
    t.match(refusal(named('set'), facts)?.text, /^OOM/);
    t.equal(refusal(named('del'), facts), LOG_FULL, 'needs no memory');
    t.equal(refusal(named('get'), facts), null);
  },
);
