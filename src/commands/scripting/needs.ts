import type { CommandLookup } from '../command.ts';
import type { Call } from './eval.ts';
import { asksNode } from './local-commands.ts';

/**
 * What the source of a script suggests that it needs from the leader. A wrong guess costs time or
 * an answer; it cannot make nodes differ, because they all see only what is in the log.
 */
export interface Needs {
  /** It may call PUBLISH or PUBSUB. */
  readonly subscribers: boolean;
  /** Calls that only a node can answer, each as its arguments in Lua: literals, KEYS[n] or ARGV[n]. */
  readonly questions: readonly (readonly string[])[];
  /** It may make more such calls, which only running it can show. */
  readonly dryRun: boolean;
  /** It computes names of commands, perhaps from its arguments. */
  readonly isDynamic: boolean;
}

const OPERAND = String.raw`'[^'\\\n]{0,200}'|"[^"\\\n]{0,200}"|\d{1,14}|(?:KEYS|ARGV)\[\d+\]`;
const OPERANDS = new RegExp(OPERAND, 'g');
/** A call of anything whose first argument is a quoted word, since `redis.call` often has an alias. */
const CALL = new RegExp(
  String.raw`(?:\(|call\s*,)\s*(['"]\w+['"](?:\s*,\s*(?:${OPERAND})){0,32})\s*(\))?`,
  'g',
);
/** Neither `call('name'` nor the definition of an alias that ends in `call`. */
const DYNAMIC =
  /call\s*(?:[,'"[]|\((?!\s*['"]\w+['"]\s*[,)]))|\w(?<!call)\s*=\s*\w+\.p?call\b(?!\s*\()/i;
/** One of these is in the name of each command that only a node can answer. */
const NODE_WORDS =
  'info|lastsave|lolwut|pfselftest|command|cluster|slowlog|commandlog|idletime|freq|stats|malloc-stats|doctor|purge|help';
const QUOTED_NODE_WORD = new RegExp(String.raw`['"[](?:${NODE_WORDS})['"\]]`, 'i');
const NODE_WORD = new RegExp(`^(?:${NODE_WORDS})$`, 'i');
const LONGEST_NODE_WORD: number = Math.max(...NODE_WORDS.split('|').map((word) => word.length));
/** Their replies depend on what the script did before, or they have an effect. */
const NOT_IN_ADVANCE = /^(object\||(slow|command)log\|reset)/;

export function needsOf(table: CommandLookup, source: string): Needs {
  const isDynamic = DYNAMIC.test(source);
  const questions: string[][] = [];
  let dryRun = isDynamic && QUOTED_NODE_WORD.test(source);
  for (const [, list = '', closed] of source.matchAll(CALL)) {
    const operands = [...(list.match(OPERANDS) ?? [])];
    const [name = '', sub = ''] = operands.map((operand) => operand.slice(1, -1));
    const command = table.get(`${name}|${sub}`) ?? table.get(name);
    if (command?.kind === 'container') dryRun = true;
    if (command === undefined || !asksNode(command)) continue;
    if (closed === undefined || NOT_IN_ADVANCE.test(command.name)) dryRun = true;
    if (closed !== undefined && !command.name.endsWith('log|reset')) questions.push(operands);
  }
  return { subscribers: isDynamic || /publish|pubsub/i.test(source), questions, dryRun, isDynamic };
}

export function needsDryRun({ dryRun, isDynamic }: Needs, { keys, args }: Call): boolean {
  return dryRun || (isDynamic && (args.some(isNodeWord) || keys.some(isNodeWord)));
}

function isNodeWord(word: string): boolean {
  return word.length <= LONGEST_NODE_WORD && NODE_WORD.test(word);
}

/** The value of an argument in {@link Needs.questions}. */
export function evaluate(operand: string, { keys, args }: Call): string {
  if (!operand.endsWith(']')) return /^\d/.test(operand) ? operand : operand.slice(1, -1);
  const list = operand.startsWith('KEYS') ? keys : args;
  return list[Number(operand.slice('KEYS['.length, -1)) - 1] ?? '';
}
