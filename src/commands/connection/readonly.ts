import { OK } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';

/** Cluster clients send this to a follower before they read from it. */
export const readonly: LocalCommand = {
  kind: 'local',
  name: 'readonly',
  arity: 1,
  flags: ['loading', 'stale', 'fast'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Allows this connection to read possibly stale data from a follower.',
  complexity: 'O(1)',
  syntax: '',
  categories: ['connection'],
  run({ session }) {
    session.updateMode({ readOnly: true });
    return OK;
  },
};

export const readwrite: LocalCommand = {
  kind: 'local',
  name: 'readwrite',
  arity: 1,
  flags: ['loading', 'stale', 'fast'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Ends READONLY mode.',
  complexity: 'O(1)',
  syntax: '',
  categories: ['connection'],
  run({ session }) {
    session.updateMode({ readOnly: false });
    return OK;
  },
};

/** Only slots that an orchestrator moves cause ASK. */
export const asking: LocalCommand = {
  kind: 'local',
  name: 'asking',
  arity: 1,
  flags: ['fast', 'loading', 'stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Lets the next command use a slot that this group imports, after an ASK redirect.',
  complexity: 'O(1)',
  syntax: '',
  categories: ['connection'],
  run({ node, session }) {
    node.groups.shardGroups.asks(session);
    return OK;
  },
};
