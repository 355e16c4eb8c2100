import { isError, type Reply } from '../../../../src/resp/reply.ts';
import { blockingTime } from '../clients/commands.ts';
import type { Result, Words } from '../connection.ts';
import type { Run } from '../run.ts';
import { EXEMPTIONS } from './exemptions/list.ts';
import { type Context, LATE, Trial } from './trial.ts';

/** In ms. */
const POP_GRACE = 3000;
const ABORTED = 'EXECABORT Transaction discarded because of';

/** MIGRATE could not delete its keys. The cause needs its excuse. */
const HALF_MIGRATED = /^IOERR the target has got keys that may still be here \((.*)\)\. Repeat.*/;
/** Below level 3: a flush that one group has refused. That refusal needs its excuse. */
const IN_PART = /^TIMEOUT the command has run in only some groups: (?!CLUSTERDOWN|NOTLEADER)/;
/** The standalone port never has the errors of a cluster, and from level 3 on none about slots. */
const OF_CLUSTERS = /^(MOVED|ASK|CLUSTERDOWN|NOTLEADER) /;
/** Unless `raft.election-hold` is set, it waits or closes the connection in place of these too. */
const OF_OUTAGES = /^(TRYAGAIN|TIMEOUT|NOCLUSTER|ERR leader transfer)/;
const OF_OLD_LEVELS = /^(CROSSSLOT|ERR Script .* non local key|TIMEOUT .* only some groups)/;

/** Errors that say that a command has not run, and never will. */
export const REFUSAL: RegExp =
  /^(MOVED|CLUSTERDOWN|NOTLEADER|LOADING|NOCLUSTER|READONLY|OOM|NOREPLICAS|MISCONF|TRYAGAIN|EXECABORT|CROSSSLOT (Keys|commands)|ERR leader transfer|ERR the (reply would need|command (would copy|has not run)|script has used undeclared))/;

/** The exemptions under which a command may be left without an outcome. */
const BLANKET = EXEMPTIONS.flatMap(({ name, errors, applies }) => {
  const error = ['TIMEOUT ', 'TRYAGAIN ', 'NO-REPLY timeout'].find((text) => errors.test(text));
  return error === undefined ? [] : [{ name, applies: (trial: Trial) => applies(trial, error) }];
});

/** Reports an error, or a missing or late reply, that no exemption covers. */
export function judge(run: Run, result: Result, context: Context): void {
  const { words, node, start } = result;
  for (const text of failuresOf(run, result, context)) {
    const error = text.replace(`${ABORTED}: `, '');
    // An error inside the reply of EXEC is that of a transaction that has run.
    const isForbidden =
      (result.isStandalone && OF_CLUSTERS.test(error)) ||
      (result.hidesOutages === true && isError(result.reply) && OF_OUTAGES.test(error));
    const whole = error.replace(HALF_MIGRATED, '$1');
    const cause = run.conditions.held(['old-level'], start) ? whole.replace(IN_PART, '') : whole;
    const passes = () => !isForbidden && isExcused(new Trial(run, result, context), cause);
    if (passes()) continue;
    run.observer.look();
    if (passes()) continue;
    const command = words.join(' ').replace(/\s+/g, ' ').slice(0, 160);
    run.fail('error', `${text}, for ${command}, sent to ${node.name} at ${start.toFixed(0)} ms`);
  }
}

/**
 * Counts a command as excused if a timeout would have passed in place of its reply. The calm time after the
 * faults is left out, and so are commands that are only queued, because both would flatter the share.
 */
export function tally(run: Run, result: Result, context: Context): void {
  if (run.isCalming || result.words[0] === 'MULTI' || result.value === 'QUEUED') return;
  const trial = new Trial(run, result, context);
  run.report.command(BLANKET.find(({ applies }) => applies(trial))?.name);
}

export function errorsIn(reply: Reply): string[] {
  if (Array.isArray(reply)) return reply.flatMap(errorsIn);
  return isError(reply) ? [reply.text] : [];
}

function failuresOf(run: Run, result: Result, context: Context): string[] {
  const { isAnswered, error, reply, start, end } = result;
  const allowed = end - start > LATE ? new Trial(run, result, context).allowedTime : LATE;
  const isLate = end - start > allowed;
  // A client's own timeout can pass while the command may still block, or wait for a failover.
  if (error === 'timeout' && !isLate && allowed > LATE && Number.isFinite(allowed)) return [];
  if (!isAnswered && !endsWithOverduePop(result, context))
    return error === 'client closed' ? [] : [`NO-REPLY ${error}`];
  // The error that aborted a transaction was judged when its command was queued.
  const errors = errorsIn(reply).filter((text) => text !== `${ABORTED} previous errors.`);
  if (isAnswered && errors.length > 0) return errors;
  return isLate ? [`LATE reply after ${(end - start).toFixed(0)} ms`] : [];
}

/** Such a pop gets no element, but closes its connection (docs/clients.md). The wait needs its excuse. */
function endsWithOverduePop(result: Result, { earlier = [] }: Context): boolean {
  const { words, error, start, end, hidesOutages } = result;
  const isOverdue = (one: Words): boolean =>
    /^B[LRZM]/i.test(one[0]) && end - start > blockingTime(one) + POP_GRACE;
  return (
    hidesOutages === true && error === 'connection closed' && [...earlier, words].some(isOverdue)
  );
}

function isExcused(trial: Trial, text: string): boolean {
  const { run, isStandalone } = trial;
  if (isStandalone && OF_OLD_LEVELS.test(text) && !trial.held('old-level')) return false;
  const exemption = EXEMPTIONS.find(
    ({ errors, applies }) => errors.test(text) && applies(trial, text),
  );
  if (exemption !== undefined) run.report.failure(exemption.name);
  return exemption !== undefined;
}
