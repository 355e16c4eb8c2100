import type { Args } from '../../resp/args.ts';
import { shortened, withoutSecrets } from './words.ts';

interface Audited {
  /** Words that are shown as they are; the rest is left out. Absent: all but secrets. */
  readonly words?: number;
  /** Its first argument, where other forms only read, or are for nodes. */
  readonly only?: RegExp;
}

/** The commands that enter the timeline: they change settings, users, members or slots. */
const AUDITED: ReadonlyMap<string, Audited> = new Map<string, Audited>([
  ['config|set', {}],
  ['ft.config|set', {}],
  ['config|rewrite', {}],
  ['config|resetstat', {}],
  ['raft.config', { only: /^set$/i }],
  ['acl|setuser', { words: 3 }],
  ['acl|deluser', {}],
  ['acl|load', {}],
  ['acl|save', {}],
  ['raft.cluster', { only: /^(init|join)$/i }],
  ['raft.node', { only: /^(remove|host|unhost)$/i }],
  ['raft.transfer_leader', {}],
  ['raft.timeout_now', {}],
  ['raft.slots', { only: /^(link|claim|move|cancel|forget|seize|unshard)$/i }],
  ['raft.shardgroup', { words: 3, only: /^(add|replace|link)$/i }],
  ['cluster|addslots', {}],
  ['cluster|addslotsrange', {}],
  ['cluster|meet', {}],
  ['cluster|replicate', {}],
  ['cluster|forget', {}],
  ['cluster|reset', {}],
  ['cluster|failover', {}],
  ['cluster|migrateslots', {}],
  ['cluster|cancelslotmigrations', {}],
  ['client|pause', {}],
  ['save', {}],
  ['replicaof', {}],
  ['slaveof', {}],
  ['bgsave', {}],
  ['bgrewriteaof', {}],
  ['raft.load', { words: 4, only: /^(begin|end|abort)$/i }],
  ['shutdown', {}],
]);

export function isAudited(name: string): boolean {
  return AUDITED.has(name);
}

/** The command as the timeline shows it; null: this form of it is not shown. */
export function auditText(name: string, args: Args): string | null {
  const { words, only } = AUDITED.get(name) ?? {};
  if (only !== undefined && (args.count < 2 || !only.test(args.string(1)))) return null;
  const shown = words === undefined ? withoutSecrets(args) : args.strings().slice(0, words);
  const text = shortened(shown).join(' ') + (shown.length < args.count ? ' ...' : '');
  return Buffer.from(text, 'latin1').toString('utf8');
}
