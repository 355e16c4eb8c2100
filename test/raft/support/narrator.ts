import { unreachable } from '../../../src/base/assert.ts';
import { type Configuration, EMPTY_CONFIGURATION } from '../../../src/raft/configuration.ts';
import type { EntryBatch, Message } from '../../../src/raft/message.ts';
import type { Role } from '../../../src/raft/state.ts';
import type { ChainedLog } from './chained-log.ts';
import type { SimNode } from './sim-node.ts';

/** The state of a node that a reader follows. */
export interface Look {
  readonly role: Role | 'down';
  readonly term: number;
  readonly vote: number;
  readonly leader: number;
  readonly commit: number;
  readonly readConfirmed: number;
  readonly log: ChainedLog;
  readonly configuration: Configuration;
  readonly snapshot: number;
  /** On a leader, by learner: the target of its current catch-up round. */
  readonly rounds: ReadonlyMap<number, number>;
  readonly sending: ReadonlySet<number>;
}

export function lookAt(node: SimNode): Look {
  const { raft, log, disk } = node;
  const isLeader = raft?.role === 'leader';
  const rounds = new Map<number, number>();
  for (const { id, round } of raft?.progress() ?? []) {
    if (round !== null) rounds.set(id, round.target);
  }
  return {
    role: raft?.role ?? 'down',
    term: raft?.term ?? 0,
    vote: raft?.vote ?? 0,
    leader: raft?.leader ?? 0,
    commit: raft?.commit ?? 0,
    readConfirmed: isLeader ? raft.readConfirmed : 0,
    log: log.copy(),
    configuration: raft?.configuration ?? EMPTY_CONFIGURATION,
    snapshot: disk.snapshot?.index ?? 0,
    rounds,
    sending: new Set(node.sending),
  };
}

/** What has changed about a node, in words. */
export function changesOf(before: Look | undefined, now: Look): string {
  if (before === undefined || now.role === 'down') return '';
  if (before.role === 'down') return `starts as a follower in term ${now.term}`;
  const changes = [
    roleChange(before, now),
    now.snapshot === before.snapshot ? '' : `snapshot up to ${now.snapshot}`,
    logChange(before, now),
    now.configuration === before.configuration ? '' : membersOf(now.configuration),
    now.commit === before.commit ? '' : `commit index ${now.commit}`,
    ...(now.role === 'leader' && before.role === 'leader' ? leaderChanges(before, now) : []),
  ];
  return changes.filter((change) => change !== '').join(', ');
}

function leaderChanges(before: Look, now: Look): string[] {
  const changes: string[] = [];
  if (now.readConfirmed > before.readConfirmed) {
    changes.push(`read ${now.readConfirmed} is confirmed`);
  }
  for (const id of now.sending) {
    if (!before.sending.has(id)) changes.push(`sends ${id} its snapshot (InstallSnapshot)`);
  }
  for (const [id, target] of now.rounds) {
    if (before.rounds.get(id) !== target) changes.push(`round for ${id}: up to ${target}`);
  }
  return changes;
}

function roleChange(before: Look, now: Look): string {
  if (now.role !== before.role && now.role !== 'follower') {
    if (now.role === 'candidate') return `candidate of term ${now.term}, votes for itself`;
    return now.role === 'leader' ? `leader of term ${now.term}` : now.role;
  }
  const changes: string[] = [];
  if (now.role !== before.role) changes.push(before.role === 'leader' ? 'steps down' : 'follower');
  if (now.term > before.term) changes.push(`term ${now.term}`);
  if (now.vote !== 0 && (now.vote !== before.vote || now.term > before.term)) {
    changes.push(`votes for ${now.vote}`);
  }
  if (now.leader !== 0 && now.leader !== before.leader) changes.push(`follows ${now.leader}`);
  return changes.join(', ');
}

function logChange({ log: old }: Look, { log }: Look): string {
  let common = Math.min(old.last, log.last);
  while (common > log.base.index && old.chain(common) !== log.chain(common)) common--;
  const changes: string[] = [];
  if (log.base.index > old.base.index) changes.push(`log begins after ${log.base.index}`);
  if (old.last > common) changes.push(`removes ${entriesOf(old, common + 1)}`);
  const first = Math.max(common, log.base.index) + 1;
  if (log.last >= first) changes.push(`appends ${entriesOf(log, first)}`);
  return changes.join(', ');
}

function membersOf({ members }: Configuration): string {
  const ids = (voting: boolean): string =>
    members.flatMap((member) => (member.voting === voting ? [member.id] : [])).join(' ');
  return `voters ${ids(true)}${ids(false) === '' ? '' : `, learner ${ids(false)}`}`;
}

/** `3/t2` is the entry at index 3, of term 2; `3..5/t2` are three such entries. */
function entries(first: number, last: number, term: number): string {
  if (last === 0) return 'none';
  return `${first === last ? first : `${first}..${last}`}/t${term}`;
}

function entriesOf(log: ChainedLog, first: number): string {
  const runs: string[] = [];
  for (let from = first, i = first; i <= log.last; i++) {
    if (log.term(i + 1) === log.term(from)) continue;
    runs.push(entries(from, i, log.term(from)));
    from = i + 1;
  }
  return runs.join(' ');
}

function batch({ runs, last }: EntryBatch): string {
  return runs
    .map(({ first, term }, i) => entries(first, (runs[i + 1]?.first ?? last + 1) - 1, term))
    .join(' ');
}

/** A message in the paper's words. */
export function saidBy(message: Message): string {
  const [name, text] = partsOf(message);
  return `${name.padEnd(16)}  ${text}`.trimEnd();
}

function partsOf(message: Message): readonly [name: string, text: string] {
  const { term } = message;
  switch (message.kind) {
    case 'vote-request': {
      const last = entries(message.lastIndex, message.lastIndex, message.lastTerm);
      return [message.preVote ? 'PreVote' : 'RequestVote', `term ${term}, last entry ${last}`];
    }
    case 'vote-response':
      return [
        `${message.preVote ? 'pre-vote' : 'vote'} ${message.granted ? 'granted' : 'refused'}`,
        `term ${term}`,
      ];
    case 'append': {
      const previous = entries(message.previousIndex, message.previousIndex, message.previousTerm);
      const sent = message.entries === null ? '' : batch(message.entries);
      const text = `term ${term}, prev ${previous}, entries ${sent}, commit ${message.commit}`;
      return ['AppendEntries', text];
    }
    case 'append-response': {
      if (message.success) return ['success', `term ${term}, match ${message.match}`];
      const hint = entries(message.hintIndex, message.hintIndex, message.hintTerm);
      return ['reject', `term ${term}, prev ${message.refused} does not fit, hint ${hint}`];
    }
    case 'heartbeat': {
      const read = message.readSequence === 0 ? '' : `, read ${message.readSequence}`;
      return ['heartbeat', `term ${term}, commit ${message.commit}${read}`];
    }
    case 'heartbeat-response':
      return [
        'heartbeat answer',
        `term ${term}${message.readSequence === 0 ? '' : `, read ${message.readSequence}`}`,
      ];
    case 'commit-request':
      return ['commit request', `term ${term}`];
    case 'replay-notice':
      return ['replay notice', `term ${term}, ${message.isReplaying ? 'replaying' : 'done'}`];
    case 'commit-notice':
      return ['commit notice', `term ${term}, commit ${message.commit}`];
    case 'timeout-now':
      return ['TimeoutNow', `term ${term}`];
    default:
      return unreachable(message);
  }
}

/** All nodes with their logs, as in the paper: the term of each entry below its index. */
export function tableOf(nodes: readonly SimNode[]): string[] {
  const width = Math.max(...nodes.map(({ log }) => log.last));
  const indexes = Array.from({ length: width }, (_, i) => i + 1);
  return [
    row(['node', 'role', 'term', 'commit'], indexes),
    ...nodes.map((node) => {
      const { role, term, commit, log } = lookAt(node);
      const isGone = (index: number): boolean => index <= log.base.index;
      const terms = indexes.map((index) => (isGone(index) ? '-' : (log.entry(index)?.term ?? '')));
      return row(role === 'down' ? [node.id, role, '', ''] : [node.id, role, term, commit], terms);
    }),
  ];
}

function row(cells: readonly (string | number)[], log: readonly (string | number)[]): string {
  const head = cells.map((cell, i) => String(cell).padEnd([6, 15, 6, 8][i] ?? 0)).join('');
  return `${head}${log.map((cell) => String(cell).padStart(3)).join('')}`.trimEnd();
}
