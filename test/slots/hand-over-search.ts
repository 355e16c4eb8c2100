import { merge } from '../../src/slots/directory.ts';
import {
  decline,
  dropArrival,
  handedTo,
  learn,
  receive,
  release,
  returnedTo,
  sweepable,
  tidied,
} from '../../src/slots/hand-over.ts';
import { assertChange } from '../../src/slots/invariants.ts';
import { firstState, served } from '../../src/slots/state.ts';

/**
 * Every order of events in which one slot with two keys moves between two groups, by the real rules. Pieces
 * stay in the network for ever, so each may come late, twice or never, also from a deposed leader.
 */
export const RULES = {
  receive,
  decline,
  returnedTo,
  /** The keys that a change adds to those that the mover still has to send. */
  track: (todo, key) => (todo.includes(key) ? todo : [...todo, key].sort()),
  attempt: (term, number) => [term, number],
  maySweep: (state) => sweepable(state).length > 0,
  announce: (state) => state.ranges,
  /** What a source does when it has waited for too long. */
  onTimeout: (state) => state,
};

const NAMES = ['a', 'b'];
const SLOT = [{ first: 0, last: 0 }];
const serves = (group) => served(group.state).length > 0;
const epochOf = (group) => group.state.ranges[0].epoch;
const textOf = (keys) => JSON.stringify(Object.entries(keys).sort());

function start(budget) {
  const a = firstState('a', SLOT);
  const keys = { counter: 0, doomed: 1 };
  const groups = [
    { state: a, keys, term: 1, mover: null },
    { state: merge(firstState('b', []), a), keys: {}, term: 1, mover: null },
  ];
  return { groups, truth: keys, budget, network: [] };
}

function changed(world, i, change, spent) {
  const group = { ...world.groups[i], ...change };
  if (group.state !== world.groups[i].state) group.state = tidied(group.state);
  const groups = world.groups.with(i, group);
  const budget =
    spent === undefined ? world.budget : { ...world.budget, [spent]: world.budget[spent] - 1 };
  return { ...world, groups, budget };
}

function withKey(keys, key, value) {
  const { [key]: _old, ...rest } = keys;
  return value === undefined ? rest : { ...rest, [key]: value };
}

function written(world, i, rules, key, value) {
  const { keys, mover } = world.groups[i];
  const change = {
    keys: withKey(keys, key, value),
    mover: mover && { ...mover, todo: rules.track(mover.todo, key) },
  };
  return { ...changed(world, i, change, 'writes'), truth: withKey(world.truth, key, value) };
}

function begun(world, i, rules) {
  const group = world.groups[i];
  const slots = [{ ...SLOT[0], epoch: epochOf(group) }];
  const attempt = rules.attempt(group.term, 100 - world.budget.attempts);
  const mover = {
    attempt,
    slots,
    next: 0,
    todo: Object.keys(group.keys).sort(),
    isReleased: !serves(group),
  };
  return changed(world, i, { mover }, 'attempts');
}

/** Null: there is nothing to send. */
function sent(world, i) {
  const { mover, keys } = world.groups[i];
  const [key, ...todo] = mover.todo;
  const isLast = mover.isReleased && todo.length === 0;
  if (mover.next < 0 || (key === undefined && !isLast)) return null;
  const { attempt, slots, next: number } = mover;
  const piece = { source: NAMES[i], attempt, number, slots, isLast, clock: 0 };
  const message = JSON.stringify({ from: i, piece, key, value: keys[key] });
  const next = changed(world, i, { mover: { ...mover, todo, next: isLast ? -1 : number + 1 } });
  return { ...next, network: [...new Set([...world.network, message])].sort() };
}

/** The source gives up after the release, and asks the target to decline. */
function withdrawn(world, i) {
  const { mover } = world.groups[i];
  const piece = { attempt: mover.attempt, slots: mover.slots };
  const message = JSON.stringify({ from: i, piece, asks: 'decline' });
  const next = changed(world, i, { mover: { ...mover, next: -1 } }, 'withdrawals');
  return { ...next, network: [...new Set([...world.network, message])].sort() };
}

const parsed = new Map();

function delivered(world, message, rules, isAnswered) {
  if (!parsed.has(message)) parsed.set(message, JSON.parse(message));
  const { from, piece, key, value, asks } = parsed.get(message);
  const { mover, state: source } = world.groups[from];
  if (isAnswered && (!mover?.isReleased || `${mover.attempt}` !== `${piece.attempt}`)) return null;
  const target = world.groups[1 - from];
  const { state, verdict, isNew } =
    asks === 'decline'
      ? rules.decline(target.state, piece.slots)
      : rules.receive(target.state, piece, () => Object.keys(target.keys).length > 0);
  const keys = isNew && key !== undefined ? withKey(target.keys, key, value) : target.keys;
  const next = changed(world, 1 - from, { state, keys });
  if (!isAnswered) return next;
  const returns = asks === 'decline' && verdict === 'declined';
  if (verdict !== 'taken' && !returns) return null;
  const claim = returns
    ? rules.returnedTo(NAMES[from], mover.slots)
    : handedTo(NAMES[1 - from], mover.slots);
  return changed(next, from, { state: learn(source, claim), mover: null });
}

function* eventsOf(world, i, rules) {
  const { budget } = world;
  const group = world.groups[i];
  const { state, keys, mover } = group;
  if (serves(group) && budget.writes > 0) {
    yield ['increment', written(world, i, rules, 'counter', keys.counter + 1)];
    if ('doomed' in keys) yield ['delete', written(world, i, rules, 'doomed', undefined)];
  }
  if ((serves(group) || state.departure !== null) && budget.attempts > 0)
    yield ['begin', begun(world, i, rules)];
  if (mover !== null) yield ['send', sent(world, i)];
  const released = mover?.isReleased === false && release(state, NAMES[1 - i], mover.slots, 0);
  if (released)
    yield [
      'release',
      changed(world, i, { state: released, mover: { ...mover, isReleased: true } }),
    ];
  if (mover?.isReleased && budget.withdrawals > 0) yield ['withdraw', withdrawn(world, i)];
  if (mover !== null && budget.elections > 0) {
    yield ['elect', changed(world, i, { term: group.term + 1, mover: null }, 'elections')];
  }
  if (state.arrivals.length > 0 && budget.drops > 0) {
    yield ['drop', changed(world, i, { state: dropArrival(state, state.arrivals[0]) }, 'drops')];
  }
  if (rules.maySweep(state))
    yield ['sweep', changed(world, i, { state: { ...state, stale: [] }, keys: {} })];
  yield [
    'news',
    changed(world, 1 - i, { state: learn(world.groups[1 - i].state, rules.announce(state)) }),
  ];
  if (state.departure !== null)
    yield ['timeout', changed(world, i, { state: rules.onTimeout(state) })];
}

function* events(world, rules) {
  for (const i of [0, 1]) {
    for (const [name, next] of eventsOf(world, i, rules)) yield [`${name} at ${NAMES[i]}`, next];
  }
  for (const message of world.network) {
    yield [`deliver ${message}`, delivered(world, message, rules, false)];
    yield [`answer ${message}`, delivered(world, message, rules, true)];
  }
}

function violation({ groups, truth }) {
  const holders = groups.filter(serves);
  const onTheirWay = groups.filter(
    (one, i) => one.state.departure !== null && epochOf(groups[1 - i]) <= epochOf(one),
  );
  if (holders.length + onTheirWay.length !== 1)
    return `H1: ${holders.length} holders, ${onTheirWay.length} on the way`;
  const [a, b] = groups.map(({ state }) => state.ranges[0]);
  if (a.epoch === b.epoch && a.group !== b.group) return 'H2: two holders at one epoch';
  const [{ keys }] = [...holders, ...onTheirWay];
  if (textOf(keys) === textOf(truth)) return null;
  return `${holders.length === 1 ? 'H3' : 'H4'}: ${textOf(keys)} instead of ${textOf(truth)}`;
}

/** H10: without further faults, a slot that nobody serves is served again. */
function recovers(before, rules) {
  const i = before.groups.findIndex(
    (one) =>
      one.state.departure !== null && epochOf(one) >= Math.max(...before.groups.map(epochOf)),
  );
  let world = changed({ ...before, network: [] }, i, { term: 99 });
  for (let attempt = 0; attempt < 2 && !world.groups.some(serves); attempt++) {
    world = begun({ ...world, network: [] }, i, rules);
    for (let next = sent(world, i); next !== null; next = sent(world, i)) {
      world = delivered({ ...next, network: [] }, next.network[0], rules, false);
    }
    const { state } = world.groups[1 - i];
    if (rules.maySweep(state))
      world = changed(world, 1 - i, { state: { ...state, stale: [] }, keys: {} });
  }
  if (world.groups[1 - i].state.declined !== undefined && !world.groups.some(serves)) {
    world = withdrawn({ ...world, network: [] }, i);
    world = delivered(world, world.network[0], rules, true);
  }
  return world.groups.some(serves) && violation(world) === null;
}

/** What a server asserts must hold in every order of events. */
function assertStep(before, after) {
  for (const [i, { state }] of before.groups.entries()) {
    const next = after.groups[i].state;
    if (next !== state) assertChange(state, next, { gains: SLOT, releases: SLOT });
  }
}

/** Gives equal objects the same number. Worlds share most of their parts, so each is serialized once. */
function numbering() {
  const byText = new Map();
  const recent = new Map();
  return (part) => {
    if (recent.has(part)) return recent.get(part);
    if (recent.size > 1000) recent.clear();
    const text = JSON.stringify(part);
    if (!byText.has(text)) byText.set(text, byText.size);
    recent.set(part, byText.get(text));
    return recent.get(part);
  };
}

/** Breadth first, so a violation comes with a shortest path. */
export function search(budget, rules = RULES) {
  const idOf = numbering();
  const groupKey = ({ state, keys, term, mover }) =>
    `${idOf(state)} ${idOf(keys)} ${term} ${mover && idOf(mover)}`;
  const keyOf = (world) =>
    `${world.groups.map(groupKey)} ${idOf(world.budget)} ${idOf(world.network)}`;
  let front = [{ world: start(budget), path: [] }];
  const seen = new Set([keyOf(front[0].world)]);
  let thereAndBack = 0;
  while (front.length > 0) {
    const following = [];
    for (const { world, path } of front) {
      let problem = violation(world);
      if (
        problem === null &&
        rules === RULES &&
        !world.groups.some(serves) &&
        !recovers(world, rules)
      ) {
        problem = 'H10: the slot stays unserved';
      }
      if (problem !== null) return { problem, path, states: seen.size, thereAndBack };
      if (serves(world.groups[0]) && epochOf(world.groups[0]) > 2) thereAndBack++;
      for (const [name, next] of events(world, rules)) {
        if (next === null) continue;
        if (rules === RULES) assertStep(world, next);
        const known = seen.size;
        if (seen.add(keyOf(next)).size > known)
          following.push({ world: next, path: [...path, name] });
      }
    }
    front = following;
  }
  return { problem: null, path: [], states: seen.size, thereAndBack };
}
