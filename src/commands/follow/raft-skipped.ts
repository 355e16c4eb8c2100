import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { LocalCommand } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { raftCommand } from '../raft/facts.ts';
import { INDEXES, SkippedList } from './skipped.ts';

export const raftSkipped: LocalCommand = raftCommand({
  name: 'raft.skipped',
  level: FIFTH_LEVEL,
  since: '0.5.0',
  summary: 'Lists the keys and search indexes that following has skipped: database, name and type.',
  complexity: 'O(N) with N skipped keys',
  syntax: '',
  run({ node }, args) {
    if (args.count > 1) return wrongArity('raft.skipped');
    const all = node.keyspace === null ? [] : SkippedList.of(node.keyspace).all();
    return all.map(({ db, name, type }) => [db === INDEXES ? null : db, name, type]);
  },
});
