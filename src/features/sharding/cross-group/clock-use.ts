import type { Operation } from './work.ts';

type Test = (operation: Operation) => boolean;

const always: Test = () => true;
const comparesDeadlines: Test = ({ args }) => args.count > 3;
const hasAbsoluteDeadline: Test = ({ args }) => {
  for (let i = 3; i < args.count; i++) if (args.is(i, 'EXAT') || args.is(i, 'PXAT')) return true;
  return false;
};

/**
 * This lists the reads, and the writes of commands/transactions/bounded.ts, that qualify. Other writes are
 * answered at the commit, when the time is known.
 */
const SHOWS_TIME: ReadonlyMap<string, Test> = new Map([
  ['ttl', always],
  ['pttl', always],
  ['httl', always],
  ['hpttl', always],
  ['xpending', always],
  ['xinfo|consumers', always],
  ['xinfo|stream', always],
  ['xadd', always],
  ['expireat', always],
  ['pexpireat', always],
  ['expire', comparesDeadlines],
  ['pexpire', comparesDeadlines],
  ['set', hasAbsoluteDeadline],
]);

/** A batch gets all its replies from `prepare`, so these writes and those of streams count too. */
const SETS_DEADLINES: ReadonlySet<string> = new Set(
  'getex msetex increx restore hexpire hpexpire hexpireat hpexpireat hgetex hsetex'.split(' '),
);

/** Whether the operation's reply, or a later one's, may depend on the time although no old key expires. */
export function showsTime(operation: Operation, isBatch = false): boolean {
  const { name, kind, group } = operation.command;
  if (isBatch && kind === 'write' && (group === 'stream' || SETS_DEADLINES.has(name))) return true;
  // An earlier command of the batch may have set the deadline, relative to the time.
  if (isBatch && (name === 'expiretime' || name === 'pexpiretime')) return true;
  return operation.isCheck !== true && SHOWS_TIME.get(name)?.(operation) === true;
}
