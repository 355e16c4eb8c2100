import type { TypeName } from '../keyspace/collection.ts';
import { Args } from '../resp/args.ts';
import { formatDouble, parseDouble } from '../resp/numbers.ts';
import {
  DoubleReply,
  ErrorReply,
  isError,
  NULL_ARRAY,
  NullArrayReply,
  type Reply,
  WaitReply,
} from '../resp/reply.ts';
import { readStrings } from './args.ts';
import { type DataCommand, dataCommand, type Effect } from './command.ts';
import { blockingPop as plainPop } from './feed/key-effects.ts';

const NOT_A_TIMEOUT: ErrorReply = new ErrorReply('ERR timeout is not a float or out of range');
const NEGATIVE: ErrorReply = new ErrorReply('ERR timeout is negative');
const TOO_LONG: ErrorReply = new ErrorReply('ERR timeout is out of range');
/** Longer texts are not read as numbers. */
const MAX_NUMBER_CHARS = 400;
const MAX_TIMEOUT = 2 ** 63;

/** Argument `i`, in seconds with fractions, as milliseconds rounded up; 0: no timeout. */
function readTimeout(args: Args, i: number): number | ErrorReply {
  const seconds = args.size(i) > MAX_NUMBER_CHARS ? undefined : parseDouble(args.string(i));
  if (seconds === undefined) return NOT_A_TIMEOUT;
  const milliseconds = Math.ceil(seconds * 1000);
  if (milliseconds < 0) return NEGATIVE;
  return milliseconds >= MAX_TIMEOUT ? TOO_LONG : milliseconds;
}

interface BlockingRequest {
  readonly timeout: number;
  readonly keys: readonly string[];
  /** The request of the non-blocking command. */
  readonly inner: unknown;
}

interface BlockingForm {
  /** Everything that does not follow from `of`. */
  readonly facts: Omit<DataCommand, 'kind' | 'parse' | 'run' | 'blocking'>;
  readonly type: TypeName;
  /** The same command without waiting; it replies null when there is nothing. */
  readonly of: DataCommand;
  /** Where the timeout is; all other arguments are those of `of`. */
  readonly timeoutAt: 'first' | 'last';
  /** The reply inside a transaction when there is nothing. */
  readonly empty: Reply;
  readonly keys: (args: Args) => readonly string[];
  readonly putBack?: PutBack;
  readonly effect: Effect;
}

type PutBack = NonNullable<DataCommand['blocking']>['putBack'];

/** The blocking form of a command: waits until that finds something. */
export function blockingForm(form: BlockingForm): DataCommand {
  const { of, timeoutAt, keys } = form;
  return dataCommand<BlockingRequest>({
    ...form.facts,
    kind: 'write',
    effect: form.effect,
    parse(args) {
      const timeout = readTimeout(args, timeoutAt === 'first' ? 1 : args.count - 1);
      const rest = new Args();
      args.part(timeoutAt === 'first' ? 1 : 0, args.count - 1, rest);
      const inner = of.parse(rest);
      if (isError(inner)) return inner;
      return isError(timeout) ? timeout : { timeout, inner, keys: keys(rest) };
    },
    run(context, request) {
      const reply = of.run(context, request.inner);
      const found = reply !== null && !(reply instanceof NullArrayReply);
      return found ? reply : new WaitReply(request);
    },
    blocking: {
      type: form.type,
      waits: () => true,
      keys: (request) => request.keys,
      timeout: (request) => request.timeout,
      timedOut: NULL_ARRAY,
      empty: form.empty,
      ...(form.putBack === undefined ? {} : { putBack: form.putBack }),
    },
  });
}

interface PopForm {
  readonly facts: BlockingForm['facts'];
  readonly type: TypeName;
  /** Pops an element of the key; replies with an empty array or null if there is none. */
  readonly pop: DataCommand;
  /** The reply, from the key and what was popped. */
  readonly reply: (key: string, popped: Reply) => Reply;
  /** See {@link Blocking.putBack}. */
  readonly putBack: (args: Args, reply: Reply) => readonly string[] | null;
}

/** `name key [key ...] timeout`: pops from the first key that holds something. */
export function blockingPop({ facts, type, pop, reply, putBack }: PopForm): DataCommand {
  return dataCommand<{ readonly keys: readonly string[]; readonly timeout: number }>({
    ...facts,
    kind: 'write',
    event: pop.name,
    effect: plainPop(pop.name.toUpperCase()),
    parse(args) {
      const timeout = readTimeout(args, args.count - 1);
      if (isError(timeout)) return timeout;
      return { timeout, keys: readStrings(args, 1).slice(0, -1) };
    },
    run(context, request) {
      for (const key of request.keys) {
        const popped = pop.run(context, pop.parse(Args.of(['', key])));
        const nothing = popped === null || (Array.isArray(popped) && popped.length === 0);
        if (!nothing) return isError(popped) ? popped : reply(key, popped);
      }
      return new WaitReply(request);
    },
    blocking: {
      type,
      waits: () => true,
      keys: (request) => request.keys,
      timeout: (request) => request.timeout,
      timedOut: NULL_ARRAY,
      empty: NULL_ARRAY,
      putBack,
    },
  });
}

/** The strings in an array reply, with numbers as text; null for any other reply. */
export function textsOf(reply: Reply | undefined): string[] | null {
  if (!Array.isArray(reply)) return null;
  const texts: string[] = [];
  for (const item of reply) {
    if (typeof item === 'string') texts.push(item);
    else if (item instanceof DoubleReply) texts.push(item.text ?? formatDouble(item.value));
    else return null;
  }
  return texts;
}
