import type { LocalCommand } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { raftCommand } from './facts.ts';

export const raftPeer: LocalCommand = raftCommand({
  name: 'raft.peer',
  summary: 'Internal: turns this connection into a link between nodes.',
  syntax: 'greeting | proof proof',
  flags: [
    'admin',
    'noscript',
    'loading',
    'stale',
    'module',
    'no_auth',
    'skip_monitor',
    'skip_slowlog',
  ],
  run({ node, session }, args) {
    if (args.count !== 2 && args.count !== 3) return wrongArity('raft.peer');
    const words: string[] = [];
    // UTF-8, unlike all other arguments.
    for (let i = 1; i < args.count; i++) {
      words.push(args.buffer.utf8Slice(args.start(i), args.end(i)));
    }
    return node.admin.acceptPeer(session, words);
  },
});
