/** Nobody waits for these. */
const isOneWay = ({ kind }) => kind === 'abort' || kind === 'forget';
const textOf = (value) => JSON.stringify(value, (_, one) => (one instanceof Map ? [...one] : one));

const CALLS = new Map();

/** Equal calls are one object, with a number. */
export function interned(call) {
  const text = textOf(call);
  if (!CALLS.has(text)) CALLS.set(text, { ...call, number: CALLS.size });
  return CALLS.get(text);
}

let positions = 0;

/** Where a flow stands. A generator cannot be cloned, so each position replays its answers. */
export class Position {
  readonly #start;
  readonly #answers;
  /** The flow's positions by their answers, whose order within a batch makes no difference. */
  readonly #known;
  readonly #following = new Map();
  readonly number = positions++;
  /** The calls that it waits for, by their place among all that it has waited for. Empty: it has ended. */
  readonly pending = new Map();
  /** The calls that its last answer has made it send. */
  readonly sent = [];
  readonly oneWay = [];
  readonly result;

  constructor(start, answers = [], last = -1, known = new Map()) {
    this.#known = known;
    this.#start = start;
    this.#answers = answers;
    const flow = start();
    let step = flow.next();
    for (let place = 0; !step.done; ) {
      const calls = step.value.map(interned);
      if (place > last) this.sent.push(...calls);
      const batch = calls.map((call) => {
        if (isOneWay(call)) return { status: 'ok' };
        if (answers[place] === undefined) this.pending.set(place, call);
        return answers[place++];
      });
      if (this.pending.size > 0) break;
      step = flow.next(batch);
    }
    this.oneWay = this.sent.filter(isOneWay);
    this.result = step.done ? step.value : undefined;
  }

  after(place: number, answer): Position {
    if (!this.#following.has(answer)) this.#following.set(answer, []);
    const byPlace = this.#following.get(answer);
    byPlace[place] ??= this.#after(place, answer);
    return byPlace[place];
  }

  #after(place: number, answer): Position {
    const answers = Object.assign([...this.#answers], { [place]: answer });
    const text = textOf(answers);
    if (!this.#known.has(text))
      this.#known.set(text, new Position(this.#start, answers, place, this.#known));
    return this.#known.get(text);
  }
}

export const onlyReads = (parts) => Object.values(parts).every(({ isShared }) => isShared);

/** What these answers have seen together, by slot: the values, and whether each key has expired. */
export function seenIn(answers) {
  const all = (name) => Object.assign({}, ...answers.map((answer) => answer[name]));
  return { values: all('values'), expired: all('expired') };
}

/**
 * One attempt, as the server drives it. `parts`: by group. With `first`, it tries those smaller parts first,
 * like a script that names too few keys. Returns what its client is told.
 */
export function* transaction({ id, home, parts, first, isOrdered = false }, rules) {
  const [{ index: since }] = yield [{ kind: 'index', group: home }];
  const isRead = onlyReads(parts);
  const attempt = new rules.Attempt({ id, home, since, isOrdered, isRead, offsetOf: () => 0 });
  const decide = (round) => {
    const others = [...attempt.prepared].flatMap(([group, one]) => (group === home ? [] : [one]));
    return attempt.decide({ ...round[home], lent: seenIn(others), needsMore: round === first });
  };
  let decision = null;
  for (const round of first === undefined ? [parts] : [first, parts]) {
    const locked = Object.entries(round).filter(([group]) => isOrdered || group !== home);
    if ((yield* attempt.prepare(new Map(locked))) !== null) break;
    decision = yield* decide(round);
    if (decision.status !== 'refused') break;
  }
  if (decision?.status === 'expired') {
    const failure = isOrdered ? null : yield* attempt.prepare(new Map([[home, parts[home]]]));
    if ((failure ?? (yield* attempt.fixTime())) === null) decision = yield* decide(parts);
  }
  if (decision?.status === 'ok') {
    yield* attempt.commit(decision);
    return { outcome: 'committed' };
  }
  yield* attempt.abort();
  return { outcome: attempt.isInDoubt ? 'in doubt' : 'aborted' };
}

/** One round of the SPEC's read without locks. */
export function* round(parts, rules) {
  const groups = Object.keys(parts);
  const noted = yield groups.map((group) => ({ kind: 'index', group }));
  const applied = (group) => noted[groups.indexOf(group)].index;
  const reads = groups.map((group) => ({ group, part: parts[group] }));
  const answers = yield* rules.readAtOnce({ applied, contacts: { offset: () => 0 } }, reads, false);
  if (answers === null || answers.some(({ status }) => status !== 'ok'))
    return { outcome: 'repeated' };
  return { outcome: 'read', ...seenIn(answers) };
}
