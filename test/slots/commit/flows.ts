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

/**
 * One attempt, as the server drives it. `parts`: by group. With `first`, it tries those smaller parts first,
 * like a script that names too few keys. Returns what its client is told.
 */
export function* transaction({ id, home, parts, first, isOrdered = false }, rules) {
  const [{ index: since }] = yield [{ kind: 'index', group: home }];
  const attempt = new rules.Attempt({ id, home, since, isOrdered });
  let decision = null;
  for (const round of first === undefined ? [parts] : [first, parts]) {
    const locked = Object.entries(round).filter(([group]) => isOrdered || group !== home);
    if ((yield* attempt.prepare(new Map(locked))) !== null) break;
    const lent = Object.assign({}, ...[...attempt.prepared.values()].map(({ values }) => values));
    decision = yield* attempt.decide({ ...round[home], lent, needsMore: round === first });
    if (decision.status !== 'refused') break;
  }
  if (decision?.status === 'ok') {
    yield* attempt.commit(decision);
    return { outcome: 'committed' };
  }
  yield* attempt.abort();
  return { outcome: decision?.status === 'unknown' ? 'in doubt' : 'aborted' };
}

/** One round of the SPEC's read without locks. */
export function* round(parts) {
  const groups = Object.keys(parts);
  const noted = yield groups.map((group) => ({ kind: 'index', group }));
  const answers = yield groups.map((group, i) => ({
    kind: 'read',
    group,
    since: noted[i].index,
    part: parts[group],
  }));
  if (answers.some(({ status }) => status !== 'ok')) return { outcome: 'repeated' };
  return { outcome: 'read', values: Object.assign({}, ...answers.map(({ values }) => values)) };
}
