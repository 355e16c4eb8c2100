import { DISK_LOW, LOG_HANGS, SNAPSHOTS_FAIL } from '../../../../src/replica/log-space.ts';
import { isError, type Reply } from '../../../../src/resp/reply.ts';
import { SCRIPTS } from '../clients/family-scripts.ts';
import type { Condition } from '../conditions.ts';
import type { Result } from '../connection.ts';
import { slotOf, TAGS } from '../keys.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel } from '../settings.ts';

const ABORTED = 'EXECABORT Transaction discarded because of';

/** Below level 3: a flush that one group has refused. That refusal needs its excuse. */
const IN_PART = /^TIMEOUT the command has run in only some groups: (?!CLUSTERDOWN|NOTLEADER)/;

const ACROSS_SLOTS = /^(CROSSSLOT (Keys|commands)|ERR Script .* non local key)/;
/** From level 3 on, the standalone port has none of these. */
const OF_OLD_LEVELS = /^(CROSSSLOT|ERR Script .* non local key|TIMEOUT .* only some groups)/;

const LOCKED = /^TRYAGAIN a slot is locked/;

/** Errors that say that a command has not run, and never will. */
export const REFUSAL: RegExp =
  /^(MOVED|CLUSTERDOWN|NOTLEADER|LOADING|NOCLUSTER|READONLY|OOM|NOREPLICAS|MISCONF|TRYAGAIN|EXECABORT|CROSSSLOT (Keys|commands)|ERR leader transfer)/;

/** Each error, and the conditions of which one must have held while its command was under way. */
const EXCUSES: readonly (readonly [RegExp, readonly Condition[]])[] = [
  [/^ERR leader transfer is in progress/, ['outage']],
  [/^(TIMEOUT|NOTLEADER|CLUSTERDOWN) /, ['outage', 'no-holder']],
  [LOCKED, ['outage', 'no-holder']],
  [/^LOADING balsa is importing/, ['load']],
  [/^LOADING /, ['outage']],
  [/^READONLY /, ['following']],
  [/^NOREPLICAS /, ['min-replicas']],
  [/^OOM /, ['memory', 'shortage']],
  [new RegExp(`^${LOG_HANGS.text.slice(0, 60)}`), ['outage']],
  [new RegExp(`^${SNAPSHOTS_FAIL.text.slice(0, 40)}|^${DISK_LOW.text}`), ['shortage']],
  [/^MISCONF /, ['full-disk']],
];

interface Context {
  /** Whether its node was a voter when it was sent. */
  readonly wasVoter: boolean;
  /** An earlier command of its pipeline got MOVED. */
  readonly wasRedirected: boolean;
  /** When its connection last had a reply. */
  readonly usedAt: number;
  readonly expects: Pick<RegExp, 'test'> | undefined;
}

/** Reports an error that neither the mode nor a fault at that time explains. */
export function judge(run: Run, result: Result, context: Context): void {
  const { words, node, start, error, isAnswered } = result;
  const errors = isAnswered ? errorsIn(result.reply) : [error];
  for (const text of errors) {
    const whole = text.replace(`${ABORTED}: `, '');
    const cause = run.conditions.held(['old-level'], start) ? whole.replace(IN_PART, '') : whole;
    if (isExcused(run, result, cause, context)) continue;
    run.observer.look();
    if (isExcused(run, result, cause, context)) continue;
    const command = words.join(' ').replace(/\s+/g, ' ').slice(0, 160);
    run.fail('error', `${text}, for ${command}, sent to ${node.name} at ${start.toFixed(0)} ms`);
  }
}

export function errorsIn(reply: Reply): string[] {
  if (Array.isArray(reply)) return reply.flatMap(errorsIn);
  return isError(reply) ? [reply.text] : [];
}

/** Two of the limits in docs/one-keyspace.md. */
function isLimit({ isStandalone, words }: Result, text: string): boolean {
  if (isStandalone) return text.startsWith('SWAPDB cannot share a transaction');
  return LOCKED.test(text) && SCRIPTS.includes(words[1]);
}

/** The commands behind a misrouted one in its pipeline fail with it. */
function isMisrouted({ fleet }: Run, { node }: Result, text: string): boolean {
  const isStale = (slot: number) => node.group?.slots?.destination(slot) !== fleet.holder(slot)?.id;
  return text.endsWith('is not available: it is being moved') && TAGS.map(slotOf).some(isStale);
}

function isExcused(run: Run, result: Result, text: string, context: Context): boolean {
  const { node, start, end, isAnswered } = result;
  const held = (conditions: readonly Condition[]): boolean =>
    run.conditions.held(conditions, start, end);
  const isMember = context.wasVoter && node.isVoter;
  const redirects =
    !result.isStandalone && (!isMember || node.server?.settings.raftFollowerProxy !== true);
  if (result.isStandalone && /^(MOVED|ASK|CLUSTERDOWN|NOTLEADER) /.test(text)) return false;
  if (OF_OLD_LEVELS.test(text) && result.isStandalone && !held(['old-level'])) return false;
  if (result.isStandalone && ACROSS_SLOTS.test(text)) return true;
  // A script without keys that looks at all keys, once there are several groups.
  if (result.isStandalone && text.startsWith('CROSSSLOT a script runs in one group'))
    return result.words[2] === '0' && run.fleet.hasHadSeveralGroups;
  if (result.isStandalone && text.startsWith('CROSSSLOT a transaction runs in one group'))
    return context.expects?.test('ERR ') === true;
  if (isLimit(result, text)) return true;
  // The slot map is in the log, so a group without room for it cannot learn where a slot has gone.
  if (held(['full-disk']) && isMisrouted(run, result, text)) return true;
  // There it stands for those of a cluster.
  if (
    result.isStandalone &&
    text.startsWith('TRYAGAIN ') &&
    (!isMember || held(['outage', 'no-holder']))
  )
    return true;
  // Without proxying, a former leader disconnects its clients, so that they look for the new one.
  if (text === 'connection closed' && redirects && node.hasLed && !node.leads) return true;
  // So does a follower whose role has been checked, after a redirect.
  if (text === 'connection closed' && context.wasRedirected) return true;
  // A machine that loses power closes no connection, so an idle one fails at its next use.
  if (text.startsWith('ECONNRESET') && run.conditions.held(['outage'], context.usedAt)) return true;
  if (!isAnswered) return text === 'client closed' || !isMember || held(['outage', 'no-holder']);
  // The error that caused it was judged when its command was queued.
  if (text === `${ABORTED} previous errors.`) return true;
  if (text.startsWith('MOVED ') && redirects) return true;
  if (!isMember && /^(NOCLUSTER|LOADING|CLUSTERDOWN|NOTLEADER) /.test(text)) return true;
  // At the first feature level, no node can resume a wait that a new leader has ended.
  if (text.startsWith('UNBLOCKED force'))
    return !isAboveFirstLevel(run.scenario) && held(['outage']);
  const excuse = EXCUSES.find(([pattern]) => pattern.test(text));
  return excuse === undefined ? context.expects?.test(text) === true : held(excuse[1]);
}
