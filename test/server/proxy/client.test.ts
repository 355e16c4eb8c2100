import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import {
  ANSWERED,
  ANSWERED_LATE,
  HANDED_BACK,
  NOT_LEADING,
  NOT_RUN,
} from '../../../src/server/proxy/protocol.ts';
import { BAD_REPLY } from '../../../src/server/session/decoded.ts';
import { ProxyRig } from './proxy-rig.ts';

const BY_SLOT = { isBySlot: true };
const OUTAGE = new ErrorReply('CLUSTERDOWN no group');
const TIMEOUT = new ErrorReply('TIMEOUT silence');

/** The client has sent these commands to its group's leader. */
function sent(...lines: string[]): ProxyRig {
  const rig = new ProxyRig();
  for (const line of lines) rig.send(line);
  rig.taken();
  return rig;
}

function lead(rig: ProxyRig, servesReads = true, acceptsProposals = true): ProxyRig {
  rig.node.replica = { servesReads, raft: { acceptsProposals } };
  return rig;
}

t.test(
  'commands stream to one destination, and wait for its replies before the next',
  async (t) => {
    const rig = sent().send('INCR a').send('INCR b').send('INCR c', BY_SLOT).send('INCR d');
    t.same(rig.taken(), ['leader: INCR a', 'leader: INCR b']);
    t.same(rig.reply(rig.leader).taken(), ['INCR a = OK']);
    t.same(rig.reply(rig.leader).taken(), ['INCR b = OK', 'other: INCR c']);
    t.same(
      [rig.reply(rig.other).taken(), rig.session.isDirty],
      [['INCR c = OK', 'leader: INCR d'], undefined],
    );
    t.same([rig.reply(rig.leader).taken(), rig.session.isDirty], [['INCR d = OK'], true]);
  },
);

t.test(
  'commands wait for a link, and leave at the end of the turn in which it opens',
  async (t) => {
    const rig = sent();
    rig.leader.isOpen = false;
    t.same(rig.send('INCR a').emit('turnEnded').taken(), []);
    rig.leader.isOpen = true;
    t.same(rig.emit('turnEnded').taken(), ['leader: INCR a']);
  },
);

t.test(
  'behind sent commands, waiting ones leave with the next reply and not with every turn',
  async (t) => {
    const rig = sent('INCR a', 'INCR b');
    rig.leader.isOpen = false;
    rig.send('INCR c').leader.isOpen = true;
    t.same(rig.emit('turnEnded').taken(), []);
    t.same(rig.reply(rig.leader).taken(), ['INCR a = OK', 'leader: INCR c']);
  },
);

t.test('refused commands are sent again in their order, when all have come back', async (t) => {
  for (const status of [NOT_RUN, NOT_LEADING, HANDED_BACK]) {
    const rig = sent('INCR a', 'INCR b');
    rig.session.outageHold = 100;
    t.same(rig.reply(rig.leader, status).send('INCR c').taken(), []);
    t.same(rig.reply(rig.leader, status).taken(), [
      'leader: INCR a',
      'leader: INCR b',
      'leader: INCR c',
    ]);
  }
});

t.test('repeated refusals back off, unless the leader has held the command for long', async (t) => {
  const rig = sent('INCR a');
  const delaysAfter = (time) => {
    rig.pass(time).reply(rig.leader, NOT_RUN);
    return rig.timers.map(({ delay }) => delay);
  };
  t.same([delaysAfter(0), delaysAfter(0), rig.leader.commands], [[], [1], []]);
  rig.pass(1);
  t.same(delaysAfter(500), [2]);
  rig.pass(2);
  t.same(delaysAfter(501), []);
});

t.test(
  'the refusals of one leader share a deadline, and an election starts a new one',
  async (t) => {
    const rig = sent('INCR a');
    const [command] = rig.leader.commands;
    const waitedAfter = (status) => {
      rig.pass(10).reply(rig.leader, status).pass(5);
      return rig.now - command.waitsSince;
    };
    t.same([NOT_RUN, NOT_RUN, NOT_LEADING].map(waitedAfter), [5, 20, 5]);
    command.queue.refusals = 0;
    t.equal(waitedAfter(NOT_RUN), 5, 'as does an answer to another command');
    command.wasRefused = false;
    t.equal(waitedAfter(NOT_RUN), 5, 'and its own first refusal');
  },
);

t.test("only this group's leader says how far this node must apply", async (t) => {
  const after = (name, status) => {
    const rig = sent().send('INCR a', name === 'other' ? BY_SLOT : undefined);
    const [command] = rig[name].commands;
    rig.reply(rig[name], status, '+OK\r\n', 7);
    return [command.refusedAt, rig.proxy.leaderApplied];
  };
  t.same(
    [after('leader', NOT_RUN), after('leader', ANSWERED)],
    [
      [7, 0],
      [null, 7],
    ],
  );
  for (const [name, status] of [
    ['leader', NOT_LEADING],
    ['other', NOT_RUN],
    ['other', ANSWERED],
  ])
    t.same(after(name, status), [null, 0]);
});

t.test('on a reader, a client that is answered has seen what the leader had applied', async (t) => {
  for (const raftReader of [false, true]) {
    const rig = sent('INCR a');
    rig.settings.raftReader = raftReader;
    t.equal(rig.reply(rig.leader, ANSWERED, '+OK\r\n', 7).session.seen, raftReader ? 7 : 0);
  }
});

t.test("a command that is handed back fails once its client's patience is over", async (t) => {
  const rig = sent('INCR a');
  t.same(rig.reply(rig.leader, HANDED_BACK).taken(), ['gives up', 'INCR a = CLUSTERDOWN']);
});

t.test('replies are counted here, except for writes that this node applies itself', async (t) => {
  const counted = (line, text, address) => {
    const rig = sent().send(line, address);
    return rig.reply(address ? rig.other : rig.leader, ANSWERED, text).counted;
  };
  t.same([counted('INCR a', ':1\r\n'), counted('INCR a', ':1\r\n', BY_SLOT)], [[], ['call']]);
  t.same(counted('GET a', '-ERR no\r\n'), ['error', 'failed call']);
});

t.test('an empty reply is an error, and a late one is marked', async (t) => {
  const rig = sent('GET a', 'GET b');
  const replies = t.capture(rig.session, 'finish');
  const commands = [...rig.leader.commands];
  rig.reply(rig.leader, ANSWERED_LATE).reply(rig.leader, ANSWERED, '');
  t.same([replies()[1].args[1], rig.proxy.stats.failedResponses], [BAD_REPLY, 1]);
  t.same(
    commands.map(({ pending }) => pending.hasWaited),
    [true, false],
  );
});

t.test('a new leader runs the commands itself, once its sent ones are settled', async (t) => {
  const rig = lead(sent('INCR a')).send('INCR b');
  t.same(rig.taken(), []);
  t.same(rig.decide(rig.leader, 'resend').taken(), ['here: INCR a', 'here: INCR b']);
  for (const unready of [lead(sent(), false), lead(sent(), true, false)])
    t.same(unready.send('INCR a').taken(), ['leader: INCR a']);
});

t.test('a command for another group does not overtake those that run here', async (t) => {
  const rig = lead(sent());
  rig.runsHere = true;
  t.same(rig.send('INCR a').send('INCR b', BY_SLOT).taken(), ['here: INCR a']);
  rig.runsHere = false;
  t.same(rig.emit('turnEnded').taken(), ['other: INCR b']);
});

t.test(
  'an error in place of a route waits for earlier replies, and an outage for its hold',
  async (t) => {
    const outcome = (route, outageHold) => {
      const rig = Object.assign(sent('INCR a'), { route });
      rig.session.outageHold = outageHold;
      t.same(rig.send('INCR b', BY_SLOT).taken(), []);
      return rig.reply(rig.leader).taken().slice(1);
    };
    t.same(outcome(new ErrorReply('CROSSSLOT no'), 100), ['INCR b = CROSSSLOT']);
    t.same(outcome(OUTAGE, 0), ['gives up', 'INCR b = CLUSTERDOWN']);
    t.same([outcome(OUTAGE, 100), outcome(null, 0)], [[], []]);
  },
);

t.test('a client that has given up sends nothing more, alone or in a batch', async (t) => {
  const rig = sent('INCR a');
  rig.session.hasGivenUp = true;
  rig.takeBatch = () => true;
  t.same(rig.send('INCR b', BY_SLOT).send('INCR c', BY_SLOT).taken(), []);
  const answers = rig
    .reply(rig.leader)
    .taken()
    .filter((line) => line.includes('='));
  t.same(answers, ['INCR a = OK', 'INCR b = NOTLEADER', 'INCR c = NOTLEADER']);
});

t.test(
  'only the first command of a pipeline that goes by slots waits for the rest of its input',
  async (t) => {
    const [rig, plain] = [sent(), sent()];
    for (const { session } of [rig, plain]) session.transport.hasMoreInput = true;
    t.same(rig.send('INCR a', BY_SLOT).taken(), []);
    rig.proxy.flush();
    t.same(rig.send('INCR b', BY_SLOT).taken(), ['other: INCR a', 'other: INCR b']);
    t.same(plain.send('INCR a').taken(), ['leader: INCR a']);
  },
);

t.test('a batch is offered several commands by slot, while none is under way', async (t) => {
  const offers = (...addresses) => {
    const rig = sent('INCR a');
    const sizes: number[] = [];
    rig.takeBatch = ({ waiting }) => {
      sizes.push(waiting.length);
      return false;
    };
    rig.leader.isOpen = false;
    for (const address of addresses) rig.send('INCR b', address);
    rig.leader.isOpen = true;
    rig.reply(rig.leader);
    return sizes;
  };
  t.same([offers(BY_SLOT, BY_SLOT, BY_SLOT), offers(BY_SLOT), offers({}, {})], [[3], [], []]);
});

/** All but the last of `count` commands are in a batch. */
function batched(count: number) {
  const rig = sent('GET a');
  let batch = [];
  rig.takeBatch = ({ waiting }) => {
    if (batch.length > 0) return false;
    batch = waiting.slice(0, -1);
    rig.proxy.handOver(batch, {});
    return true;
  };
  for (let i = 0; i < count; i++) rig.send(`INCR ${i}`, BY_SLOT);
  rig.reply(rig.leader).taken();
  return { rig, batch };
}

t.test('the command behind a batch waits for all its replies', async (t) => {
  const { rig, batch } = batched(3);
  rig.proxy.finish(batch[0], 1);
  t.same(rig.taken(), ['INCR 0 = 1']);
  rig.proxy.finish(batch[1], 1);
  t.same(rig.taken(), ['INCR 1 = 1', 'other: INCR 2']);
});

t.test(
  'the commands of a failed batch are sent in their order, and ten of them join no other',
  async (t) => {
    const { rig, batch } = batched(12);
    rig.proxy.sendSingly(batch);
    t.same(
      rig.taken(),
      Array.from({ length: 12 }, (_, i) => `other: INCR ${i}`),
    );
    t.same(
      batch.map(({ goesSingly }) => goesSingly),
      [...Array(10).fill(true), false],
    );
  },
);

t.test('each verdict on a lost reply has its effect', async (t) => {
  const after = (line, ...verdict) => {
    const rig = sent(line);
    return rig.decide(rig.leader, ...verdict).taken();
  };
  t.same(after('INCR a', 'answer', null, { reply: 5 }), ['INCR a = 5']);
  t.same(after('INCR a', 'resend'), ['leader: INCR a']);
  t.same(after('INCR a', 'refused'), ['gives up', 'INCR a = NOTLEADER']);
  t.same(after('INCRBY a x', 'refused'), ['INCRBY a x = ERR']);
  t.same(after('PING', 'refused'), ['gives up', 'PING = NOTLEADER']);
  t.same(after('INCR a', 'unknown', TIMEOUT), ['gives up', 'INCR a = TIMEOUT']);
  t.same(after('INCR a', 'unknown'), ['gives up', 'INCR a is dropped']);
  for (const verdict of ['unknown', 'refused'])
    t.same(after('BLPOP a 0', verdict), ['gives up', 'BLPOP a 0 = INTERRUPTED']);
});

t.test(
  "an answer from this group's log raises what its leader is known to have applied",
  async (t) => {
    const rig = sent().send('INCR a', BY_SLOT).send('INCR b');
    rig.other.applied = 9;
    rig.leader.applied = 7;
    t.equal(rig.decide(rig.other, 'answer').decide(rig.leader, 'answer').proxy.leaderApplied, 7);
  },
);

t.test('a pop for another client whose outcome stays unknown is logged', async (t) => {
  const rig = sent().send('LPOP a', undefined, { receiver: { onOverdue() {} } });
  t.ok(rig.decide(rig.leader, 'unknown').taken().includes('warning'));
});

t.test(
  'an interrupted wait is sent again, unless it was unblocked or its client is gone',
  async (t) => {
    const after = (line, meanwhile = () => {}) => {
      const rig = sent(line);
      meanwhile(rig);
      return rig.reply(rig.leader, ANSWERED, '+INTERRUPTED\r\n').taken();
    };
    t.same(after('BLPOP a 0'), ['leader: BLPOP a 0']);
    t.same(after('EVAL script 0'), ['EVAL script 0 = INTERRUPTED'], 'a script may say that word');
    const unblock = ({ proxy, session }) => proxy.unblock(session, 'error');
    t.same(after('BLPOP a 0', unblock), ['leader unblocks: error', 'BLPOP a 0 = UNBLOCKED']);
    const leave = ({ session }) => Object.assign(session.blockedOn, { isGone: true });
    t.same(after('BLPOP a 0', leave), ['gives up', 'BLPOP a 0 = INTERRUPTED']);
  },
);

t.test('a pop that was never sent is unblocked here, and only once', async (t) => {
  const rig = sent('INCR a');
  const unblock = ({ proxy, session }) => proxy.unblock(session, 'timeout');
  const idle = sent();
  t.same([unblock(idle), idle.session.proxied, unblock(rig)], [false, null, false]);
  rig.leader.isOpen = false;
  rig.send('INCR b').send('BLPOP a 0');
  t.same([unblock(rig), unblock(rig), rig.taken()], [true, true, ['BLPOP a 0 = nil']]);
  rig.session.blockedOn = null;
  t.notOk(unblock(rig));
});

t.test(
  'a pop that an outage has held far beyond its timeout only looks at its keys, in its turn',
  async (t) => {
    const rig = sent('INCR a');
    rig.session.hidesOutages = true;
    t.same(rig.send('BLPOP b 1', undefined, { waitedUntil: () => 9000 }).taken(), []);
    t.same(rig.reply(rig.leader).taken(), ['INCR a = OK', 'own: EXISTS b']);
    for (const [route, outcome] of [
      [null, []],
      [OUTAGE, ['gives up', 'BLPOP b 1 = CLUSTERDOWN']],
    ]) {
      const unrouted = Object.assign(sent(), { route });
      unrouted.session.hidesOutages = true;
      t.same(unrouted.send('BLPOP b 1', BY_SLOT, { waitedUntil: () => 9000 }).taken(), outcome);
    }
  },
);

t.test(
  'commands that no leader takes fail after the hold, but not before earlier ones',
  async (t) => {
    const rig = sent('INCR a');
    rig.leader.isOpen = false;
    rig.holdHasEnded = true;
    t.same(rig.send('INCR b').pass(1).taken(), []);
    rig.holdHasEnded = false;
    t.same(rig.reply(rig.leader).pass(1).taken(), ['INCR a = OK']);
    rig.holdHasEnded = true;
    t.same(rig.pass(1).taken(), ['gives up', 'INCR b = NOTLEADER']);
  },
);

t.test('without a hold and a connection, a command for this group fails at once', async (t) => {
  const failsAtOnce = (raftElectionHold, current, address) => {
    const rig = Object.assign(sent(), { holdHasEnded: true });
    rig.settings.raftElectionHold = raftElectionHold;
    rig.leader.connections.current = current;
    rig.leader.isOpen = false;
    rig.session.transport.hasMoreInput = true;
    return rig.send('INCR a', address).taken().length > 0;
  };
  t.ok(failsAtOnce(0, null));
  t.same(
    [failsAtOnce(1, null), failsAtOnce(0, {}), failsAtOnce(0, null, BY_SLOT)],
    [false, false, false],
  );
});

t.test(
  'the time behind commands that went by slot does not count as a wait for a leader',
  async (t) => {
    const waited = (address, meanwhile = () => {}) => {
      const rig = sent().send('INCR a', address).send('INCR b', address);
      rig.leader.isOpen = false;
      meanwhile(rig.send('INCR c'));
      return rig.pass(10).now - rig.session.proxied.waiting.at(-1).waitsSince;
    };
    t.same([waited(BY_SLOT), waited(undefined)], [0, 10]);
    t.equal(
      waited(BY_SLOT, (rig) => rig.reply(rig.other, NOT_RUN)),
      10,
    );
    t.equal(
      waited(BY_SLOT, (rig) => rig.reply(rig.other).reply(rig.other)),
      10,
    );
  },
);

t.test('a closed client sends no more, and is forgotten when its replies have come', async (t) => {
  const close = (rig) => rig.emit('sessionClosed', Object.assign(rig.session, { gone: true }));
  const rig = sent('INCR a').send('INCR b', BY_SLOT);
  t.same(close(rig).reply(rig.leader).taken(), ['INCR a = OK', 'leader forgets']);
  t.equal(close(sent()).session.proxied, null);
  const blocked = (address, isTraced) => {
    const rig = sent().send('BLPOP a 0', address);
    rig.session.proxied.blocked.isTraced = isTraced;
    return close(rig).taken()[1];
  };
  t.equal(blocked(undefined, true), 'leader unblocks: hung-up');
  t.equal(blocked(undefined, false), 'leader forgets');
  t.equal(blocked(BY_SLOT, false), 'other unblocks: hung-up');
});

t.test('a node that stops sends nothing more, and fails what waits', async (t) => {
  const rig = sent();
  rig.leader.isOpen = false;
  rig.send('INCR a').leader.isOpen = true;
  t.same(rig.emit('closing').taken(), ['gives up', 'INCR a = NOTLEADER']);
});

t.test('a client with proxied commands waits at the limits, and an idle one never', async (t) => {
  const rig = sent('INCR a', 'INCR a');
  const queue = rig.session.proxied;
  const isFullAt = (outstanding, bytes) => {
    rig.proxy.outstanding = outstanding;
    queue.bytes = bytes;
    return rig.proxy.isFullFor(rig.session);
  };
  const { length } = rig.leader.commands[0].body;
  t.equal(queue.bytes, 2 * length);
  const { proxiedCommands: commands, proxiedBytes: bytes } = LIMITS;
  t.same(
    [isFullAt(commands - 1, bytes), isFullAt(commands, 0), isFullAt(2, bytes + 1)],
    [false, true, true],
  );
  t.notOk(rig.reply(rig.leader).reply(rig.leader).proxy.isFullFor(rig.session));
  t.equal(rig.send('INCR a').session.proxied.bytes, length);
});

t.test("a deposed leader's proposals go to its link, if it is still a member", async (t) => {
  const rig = sent();
  const calls = t.capture(rig.leader, 'takeOver');
  rig.proxy.takeOver([]);
  rig.node.replica = null;
  rig.proxy.takeOver([]);
  t.equal(calls().length, 1);
});

t.test('each turn looks at a queue for as long as any of its commands waits', async (t) => {
  const rig = Object.assign(sent('INCR a'), { route: null });
  rig.leader.isOpen = false;
  rig.send('INCR b').send('INCR c', BY_SLOT).leader.isOpen = true;
  rig.reply(rig.leader).reply(rig.leader).taken();
  rig.route = rig.other;
  t.same(rig.emit('turnEnded').taken(), ['other: INCR c']);
  rig.reply(rig.other).session.isDirty = false;
  t.notOk(rig.emit('turnEnded').session.isDirty);
});
