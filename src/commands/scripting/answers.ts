import type { LogIndex } from '../../base/ids.ts';
import type { Args } from '../../resp/args.ts';
import { ReplyWriter } from '../../resp/encoder.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { ReplyParser } from '../../resp/reply-parser.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type LocalCommand, type RunContext } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { StepContext } from '../step.ts';

export const WITH_ANSWERS = 'raft.answers';
const MALFORMED = new ErrorReply('ERR malformed command');

interface Answered {
  /** What the leader had applied when it answered. */
  readonly asOf: number;
  readonly answers: ReadonlyMap<Reply, Reply>;
  readonly command: DataCommand;
  readonly request: unknown;
}

/** What an answer is filed under. */
export function questionOf(command: DataCommand | LocalCommand, args: Args, db: number): string {
  const words = readStrings(args, command.name.includes('|') ? 2 : 1);
  return JSON.stringify([command.name, command.kind === 'local' ? 0 : db, ...words]);
}

/** A RESP3 array: the index, then questions and answers in turns. */
export function encodeAnswers(asOf: LogIndex, answers: ReadonlyMap<string, Reply>): Uint8Array {
  const items: Reply[] = [asOf];
  for (const [question, answer] of answers) items.push(question, answer);
  const writer = new ReplyWriter();
  writer.write(items, 3);
  return writer.view();
}

function parseAnswered(table: CommandTable, args: Args): Answered | ErrorReply {
  const parser = new ReplyParser();
  parser.push(args.bytes(1));
  const parsed = parser.next();
  if (parsed.kind !== 'reply' || !Array.isArray(parsed.reply)) return MALFORMED;
  const items: readonly Reply[] = parsed.reply;
  const answers = new Map<Reply, Reply>();
  for (let i = 1; i < items.length; i += 2) answers.set(items[i] ?? null, items[i + 1] ?? null);
  const inner = args.rest(2);
  const command = table.resolveInternal(inner);
  if (isError(command) || command.kind === 'local') return MALFORMED;
  const request = command.parse(inner);
  return isError(request) ? request : { asOf: Number(items[0]), answers, command, request };
}

function runAnswered(context: RunContext, { asOf, answers, command, request }: Answered): Reply {
  const inner = new StepContext(context);
  inner.scriptNode = {
    mode: 'entry',
    answer(asked, args, db) {
      const answer = answers.get(questionOf(asked, args, db));
      if (asked.name !== 'object|idletime' || isError(answer)) return answer;
      return context.keyspace.database(db).version(args.string(2)) > asOf ? 0 : answer;
    },
  };
  return command.run(inner, request);
}

/** A script or transaction, with the leader's replies to commands such as INFO that it may call. */
export function withAnswers(table: CommandTable): DataCommand {
  return dataCommand<Answered>({
    name: WITH_ANSWERS,
    kind: 'write',
    arity: -3,
    flags: ['write'],
    group: 'scripting',
    since: '0.2.0',
    summary: "Runs a script or transaction with the leader's answers about itself.",
    complexity: 'That of its commands',
    syntax: 'answers command [arg ...]',
    effect: null,
    parse: (args) => parseAnswered(table, args),
    run: runAnswered,
  });
}
