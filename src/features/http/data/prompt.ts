import type { PromptView } from '../../../status/api-data-types.ts';
import { cliOutput } from './cli-output.ts';
import { type DataRequest, type Dialogue, NIL, RequestError } from './dialogue.ts';
import { wordsOf } from './escapes.ts';
import type { Words } from './user-connection.ts';

const MAX_LINES = 1000;
/** Characters of all replies together. Further replies are cut to {@link LEAST_OUTPUT}. */
const MAX_OUTPUT: number = 1024 * 1024;
const LEAST_OUTPUT = 200;
/** Words that can precede and name a command. The server accepts no deeper nesting with renames. */
const MAX_NAME_WORDS = 20;

// These match a line's `name`.
const REFUSED: readonly (readonly [RegExp, string])[] = [
  [
    /^([ps]?(un)?subscribe|monitor|p?sync|replconf|script debug|raft\.(peer|backup|export|slots proxy)) /,
    'needs a lasting connection. Use redis-cli',
  ],
  [/^(auth|raft\.password) /, 'would change the user. Log in to the console as that user'],
  [
    /^(hello|reset|quit|readonly|readwrite|asking|client (reply|tracking|caching|capa|set(name|info)|no-\w+)) /,
    'changes the connection, and each input gets a new one. Use redis-cli',
  ],
];
/** The standalone port would hide the cluster from these. */
const ABOUT_THIS_NODE = /^(info|role|cluster|config get|raft\.\S+) /;
const REPORTS =
  /^(info|lolwut|raft\.info|client (list|info)|cluster (nodes|info)|memory (doctor|malloc-stats)|latency (doctor|graph)) /;
/** If one of these fails, the lines after it would do something else than was meant. */
const PREPARES = /^(multi|watch|select) /;

interface Line {
  readonly words: Words;
  /** The canonical name and the first argument, in lower case, each followed by a space. */
  readonly name: string;
}

/** Looks through renames, and through the commands that carry another. */
function nameOf(request: DataRequest, [given = '', ...rest]: Words): string {
  const name = request.server.config.renames.canonical(given.toLowerCase()) ?? '';
  const first = rest[0]?.toLowerCase() ?? '';
  if (name === 'raft' || name === 'raft._sort_reply') return nameOf(request, rest);
  if (name === 'raft.debug' && first === 'exec') return nameOf(request, rest.slice(1));
  return `${name} ${first} `;
}

/** All lines are checked before the first one runs. */
function linesOf(request: DataRequest): Line[] {
  const texts = request.text('command').split('\n');
  if (texts.length > MAX_LINES)
    throw new RequestError(400, `The input has more than ${MAX_LINES} lines`);
  const lines: Line[] = [];
  let isInTransaction = false;
  for (const text of texts) {
    const words = wordsOf(text);
    if (words === null)
      throw new RequestError(400, 'Invalid argument(s): the quotes are unbalanced');
    if (words.length === 0) continue;
    const name = nameOf(request, words.slice(0, MAX_NAME_WORDS));
    for (const [pattern, why] of REFUSED) {
      const found = pattern.exec(name);
      if (found !== null) throw new RequestError(400, `${found[0].toUpperCase()}${why}`);
    }
    if (/^(multi|watch) /.test(name)) isInTransaction = true;
    if (/^(exec|discard) /.test(name)) isInTransaction = false;
    lines.push({ words, name });
  }
  if (lines.length === 0) throw new RequestError(400, 'The command is empty');
  if (!isInTransaction) return lines;
  throw new RequestError(
    400,
    'A transaction must be one input, from WATCH or MULTI to EXEC, with a command on each line',
  );
}

/** Runs lines of redis-cli's syntax, one after another on one connection. */
export function* runPrompt(request: DataRequest): Dialogue<PromptView> {
  const { connection } = request;
  const { session } = connection;
  const isStandalone = session?.mode.isStandalone === true;
  const replies: PromptView['replies'][number][] = [];
  let room = MAX_OUTPUT;
  let hasStopped = false;
  for (const { words, name } of linesOf(request)) {
    if (hasStopped) {
      replies.push({ text: '(not run)', isError: true });
      continue;
    }
    if (session?.transaction === null) {
      session.updateMode({ isStandalone: isStandalone && !ABOUT_THIS_NODE.test(name) });
      session.noTouch = false;
    }
    const [reply = NIL] = yield [words];
    const whole = cliOutput(reply, REPORTS.test(name));
    const most = Math.max(room, LEAST_OUTPUT);
    const isError = reply.kind === 'error';
    replies.push({
      text: whole.length > most ? `${whole.slice(0, most)}... (truncated)` : whole,
      isError,
    });
    room -= whole.length;
    hasStopped = connection.isClosed || (isError && PREPARES.test(name));
  }
  return { replies, db: session?.db ?? 0 };
}
