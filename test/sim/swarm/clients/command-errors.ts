/** Tells the errors that belong to a random command from those of the cluster. */
import { DATA_OVERRIDES } from '../../../../src/commands/level-1/data.ts';
import { Args } from '../../../../src/resp/args.ts';
import { isError } from '../../../../src/resp/reply.ts';
import { BalsaSide } from '../../../conformance/balsa-side.ts';
import type { Words } from '../connection.ts';

/**
 * The errors that depend on a key's value, and those for arguments that are checked only if the key exists.
 */
const ABOUT_VALUES = new RegExp(
  `^(WRONGTYPE|NOGROUP|BUSYGROUP|BUSYKEY|INVALIDOBJ|ERR (${[
    '(hash )?value (is not|is out of range|cannot be|for ENTRIESREAD)',
    '(applied )?increment .*would',
    'resulting score is not a number',
    'index out of range',
    "One or more scores can't be converted",
    'could not decode requested zset member',
    'Key should be of string type',
    'The specified keys must contain string values',
    'An LFU maxmemory policy is not selected',
    'The (. )?ID ',
    'The entries_added ',
    'The stream has exhausted',
    'Invalid stream ID',
    '(No such message|IID already|IDMP-|At least one parameter)',
    '(mode must be SILENT|Invalid RETRYCOUNT)',
    '.*(XCLAIM|XNACK|XINFO|PFDEBUG|HLL|numids)',
    'invalid expire time',
    '(need numeric|unsupported unit|radius cannot|height or width cannot)',
    'syntax error',
  ].join('|')}))`,
);
/** A command or an option that is newer than the group's feature level. */
const TOO_NEW = / needs feature level |^ERR .*Unknown Redis command called from script/;

/** Whether the error is about a value, or one of the commands also gets it from an empty dataset. */
export function isErrorOfCommand(error: string, commands: readonly Words[], now: number): boolean {
  // EXECABORT quotes an error without its `ERR`.
  if ([error, `ERR ${error}`].some((text) => ABOUT_VALUES.test(text) || TOO_NEW.test(text)))
    return true;
  const isWrong = (words: Words): boolean =>
    [new BalsaSide(2, now).call(words)]
      .flat(Number.POSITIVE_INFINITY)
      .some((reply) => isError(reply) && reply.text === error);
  return commands.toReversed().some(isWrong);
}

/** Whether feature level 1 refuses the command, or the one in its script, in these words of release 0.1. */
export function isErrorOfFirstLevel(error: string, words: Words): boolean {
  const inner = words[0] === 'EVAL' ? words.slice(3 + Number(words[2])) : words;
  return DATA_OVERRIDES[inner[0]?.toLowerCase()]?.rejects?.(Args.of(inner))?.text === error;
}
