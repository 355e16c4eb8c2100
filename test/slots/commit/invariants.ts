/**
 * C1 to C5 and C7 of the SPEC.
 * `world.truth` has the values of a single Redis that runs each transaction at its
 * decision, and each read at the start of its round. Both lie between request and reply, so if all that is
 * read agrees with it, the order is serial and agrees with real time.
 */
export class Violation extends Error {}

export function check(condition: boolean, problem: string): void {
  if (!condition) throw new Violation(problem);
}

export const covers = ({ slots }, slot) => slots === 'all' || slots.includes(slot);

function checkSlot({ truth, outcomes }, group, slot, rules) {
  const { value } = group.state.keys[slot];
  const locks = group.locks.filter((lock) => covers(lock, slot));
  check(locks.length < 2 || locks.every(({ isShared }) => isShared), 'C2: locks conflict');
  const due = locks.find(({ id, isShared }) => !isShared && outcomes[id] === 'committed');
  check(value + (due?.id ?? '') === truth[slot], 'C1: a part has not run as decided');
  check(
    value === truth[slot] || !rules.admits(group.ledger, { slots: [slot], isShared: true }),
    'C4: a read of one slot is stale',
  );
}

export function checkGroups(world, rules) {
  for (const group of Object.values(world.groups)) {
    const served = group.slotsOf({ slots: 'all' });
    for (const lock of group.locks) {
      const isServed = group.slotsOf(lock).every((slot) => served.includes(slot));
      check(isServed, 'C2: a locked slot has left');
    }
  }
  for (const group of Object.values(world.groups))
    for (const slot of group.slotsOf({ slots: 'all' })) checkSlot(world, group, slot, rules);
}

/** Before a part or a command runs in `group`. */
export function checkUnlocked(group, { id, part }) {
  const isExcluded = (lock) =>
    lock.id !== id &&
    !(lock.isShared && part.isShared) &&
    group.slotsOf(part).some((slot) => covers(lock, slot));
  check(!group.locks.some(isExcluded), 'C2: a command runs against a lock');
}

export function checkValues(values, parts, truth) {
  const isRead = (slot) => Object.values(parts).some((part) => covers(part, slot));
  const agrees = truth.every((value, slot) => !isRead(slot) || values[slot] === value);
  check(agrees, 'C4: the values did not hold together');
}

/** The slots whose keys a plain read may have found expired, now or earlier. */
export function exposedIn({ groups, exposed }, rules) {
  return exposed.map((wasExposed, slot) => {
    const isExposed = ({ state: { keys, clock }, ledger }) =>
      keys[slot]?.deadline <= clock && rules.admits(ledger, { slots: [slot], isShared: true });
    return wasExposed || Object.values(groups).some(isExposed);
  });
}

/** `expired` is what a command has seen, `exposed` what others may have seen before it. */
export function checkExpiry(expired, exposed, deadlines, times) {
  const seen = Object.entries(expired);
  check(
    seen.every(([slot, isGone]) => isGone || !exposed[slot]),
    'C4: a key is back after its expiry',
  );
  const fits = (time) => seen.every(([slot, isGone]) => isGone === deadlines[slot] <= time);
  check(times.some(fits), 'C7: keys were seen at different times');
}

/** Before a transaction commits. */
export function checkHeld({ groups, outcomes }, { id, home, parts }) {
  for (const [name, part] of Object.entries(parts)) {
    const lock = groups[name].ledger.locks.get(id);
    const isHeld = lock?.isShared === part.isShared && `${lock.slots}` === `${part.slots}`;
    check(name === home || isHeld, 'C3: a decision without all locks');
  }
  check(outcomes[id] === undefined, 'C1: a second outcome');
}

/** A call queues behind others, so it may come to wait for any lock of its group, its own too. */
export function checkWaits({ groups, flows }) {
  const waiting = [];
  for (const { pending } of flows)
    for (const call of pending.values()) if (call.mayWait) waiting.push(call);
  const waitsFor = (call, { id }) => groups[call.group].ledger.locks.has(id);
  let stuck = waiting;
  for (let i = 0; i < waiting.length; i++)
    stuck = stuck.filter((call, _, all) => all.some((other) => waitsFor(call, other)));
  check(stuck.length === 0, 'C5: waits form a cycle');
}
