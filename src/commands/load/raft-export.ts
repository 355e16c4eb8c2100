import { ErrorReply } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import { SYNTAX_ERROR, wrongArity } from '../errors.ts';
import { DEFERRED } from '../local.ts';
import { raftCommand } from '../raft/facts.ts';
import { matchSubcommand } from '../raft/subcommand.ts';
import { exclusion } from './exclusions.ts';

const WRONG_ARITY: ErrorReply = wrongArity('raft.export');
const UNKNOWN: ErrorReply = new ErrorReply('ERR RAFT.EXPORT supports BEGIN / NEXT / KEEP only');
const FORMS = ['redis', 'valkey', 'drop', 'whole'] as const;

export const raftExport: LocalCommand = raftCommand({
  name: 'raft.export',
  level: 2,
  since: '0.2.0',
  flags: ['admin', 'noscript', 'no_multi', 'loading', 'stale', 'module'],
  summary: 'Streams the keys of this node as records of an RDB file; used by balsa-admin export.',
  complexity: 'BEGIN: O(N) with N changed keys; NEXT: O(N) with N bytes returned.',
  syntax: '<BEGIN <REDIS | VALKEY | DROP | WHOLE> | NEXT | KEEP>',
  run(context, args) {
    if (args.count === 1) return WRONG_ARITY;
    const { node, session } = context;
    const word = matchSubcommand(args, 1, ['BEGIN', 'NEXT', 'KEEP']);
    if (word === undefined) return UNKNOWN;
    if (args.count !== (word === 'BEGIN' ? 3 : 2)) return WRONG_ARITY;
    if (word === 'KEEP') return node.replication.keepExport(session);
    if (word === 'NEXT') {
      node.replication.nextOfExport(session, context.defer());
      return DEFERRED;
    }
    const form = FORMS.find((one) => args.is(2, one.toUpperCase()));
    if (form === undefined) return SYNTAX_ERROR;
    const refusal =
      node.admin.stateError() ?? (node.keyspace && exclusion(node.keyspace, 'export'));
    if (refusal !== null) return refusal;
    node.replication.beginExport(session, form, context.defer());
    return DEFERRED;
  },
});
