import { ErrorReply, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import type { CommandFlag, LocalCommand } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { DEFERRED } from '../local.ts';

const RUNNING = new ErrorReply('ERR Background save already in progress');
const BLOCKED = new ErrorReply(
  'ERR cannot save while a snapshot from another node is being installed',
);
const STARTED = new SimpleString('Background saving started');
const SCHEDULED = new SimpleString('Background saving scheduled');
const REWRITING = new ErrorReply('ERR Background append only file rewriting already in progress');
const REWRITE_STARTED = new SimpleString('Background append only file rewriting started');
const REWRITE_SCHEDULED = new SimpleString('Background append only file rewriting scheduled');

const FLAGS: readonly CommandFlag[] = ['admin', 'noscript', 'no_async_loading'];
const COMPLEXITY = 'O(N) with N keys that have changed since the last one';

/** If nothing has changed since the last checkpoint, that one is enough. */
export const save: LocalCommand = {
  kind: 'local',
  name: 'save',
  arity: 1,
  flags: [...FLAGS, 'no_multi'],
  group: 'server',
  since: '1.0.0',
  summary: 'Takes a snapshot and replies once it is on disk, without blocking other clients.',
  complexity: COMPLEXITY,
  syntax: '',
  run(context) {
    const { admin, saving } = context.node;
    const error = admin.stateError() ?? (saving.isRunning ? RUNNING : null);
    if (error !== null) return error;
    let reply: (reply: Reply) => void = () => {};
    const outcome = saving.save((failure) =>
      reply(failure === null ? OK : new ErrorReply(`ERR ${failure}`)),
    );
    if (outcome === 'nothing') return OK;
    if (outcome === 'blocked') return BLOCKED;
    reply = context.defer();
    return DEFERRED;
  },
};

/** Only INFO tells how it ends; the client is not told. */
export const bgsave: LocalCommand = {
  kind: 'local',
  name: 'bgsave',
  arity: -1,
  flags: FLAGS,
  group: 'server',
  since: '1.0.0',
  summary: 'Starts a snapshot of this node.',
  complexity: COMPLEXITY,
  syntax: '[SCHEDULE]',
  run({ node }, args) {
    const { admin, saving } = node;
    const isScheduled = args.count > 1;
    if (isScheduled && (args.count > 2 || !args.is(1, 'SCHEDULE'))) return SYNTAX_ERROR;
    const error = admin.stateError() ?? (saving.isRunning ? RUNNING : null);
    if (error !== null) return error;
    const outcome = saving.save(() => {});
    if (outcome === 'blocked' && !isScheduled) return BLOCKED;
    // The dataset is being replaced by a snapshot, so nothing will be left to save.
    const isLater = outcome === 'blocked' || outcome === 'later';
    return isScheduled && isLater ? SCHEDULED : STARTED;
  },
};

export const lastsave: LocalCommand = {
  kind: 'local',
  name: 'lastsave',
  arity: 1,
  flags: ['loading', 'stale', 'fast'],
  group: 'server',
  since: '1.0.0',
  summary: 'Returns the Unix time of the last snapshot of this node.',
  complexity: 'O(1)',
  syntax: '',
  categories: ['admin', 'dangerous'],
  tips: ['nondeterministic_output'],
  run({ node }) {
    return node.saving.lastSave;
  },
};

/** The Raft log is the append only file, and a snapshot makes it short. */
export const bgrewriteaof: LocalCommand = {
  kind: 'local',
  name: 'bgrewriteaof',
  arity: 1,
  flags: FLAGS,
  group: 'server',
  level: 2,
  since: '1.0.0',
  summary: 'Starts a snapshot of this node, and then compacts its log.',
  complexity: COMPLEXITY,
  syntax: '',
  run({ node: { admin, saving } }) {
    const error = admin.stateError() ?? (saving.isRewriting ? REWRITING : null);
    if (error !== null) return error;
    const outcome = saving.rewrite();
    if (outcome === 'blocked') return BLOCKED;
    return outcome === 'later' ? REWRITE_SCHEDULED : REWRITE_STARTED;
  },
};
