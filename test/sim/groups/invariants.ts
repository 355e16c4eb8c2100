import { feedValue, Mixer } from '../../../src/keyspace/digest.ts';
import { slotOfKey } from '../../../src/slots/key-slot.ts';
import { overlap, rangeAt, slotsOf, without } from '../../../src/slots/ranges.ts';
import { served } from '../../../src/slots/state.ts';

/** The keys of a slot: a digest and a deadline by database and name. */
function contentOf(keyspace, slot) {
  const keys = new Map();
  for (const db of keyspace.databases()) {
    db.forEach((key, value, deadline = Number.POSITIVE_INFINITY) => {
      if (slotOfKey(key) !== slot) return;
      const mixer = new Mixer();
      mixer.reset();
      feedValue(mixer, value);
      keys.set(`${db.index}:${key}`, { digest: `${mixer.lane(0)} ${mixer.lane(1)}`, deadline });
    });
  }
  return keys;
}

function textOf(keys, now) {
  const live = [...keys].filter(([, { deadline }]) => deadline > now);
  return live
    .map(([name, { digest, deadline }]) => `${name}=${digest}@${deadline}`)
    .sort()
    .join();
}

/**
 * Checks H1 to H4, H6 and H9 of `src/slots/SPEC.md` whenever any node applies a change of its slot map.
 * H7 is in `clocks.test.ts`. H5 and H8 show in the clients' history, and H10 when the run ends.
 */
export class Invariants {
  readonly problems: string[] = [];
  /** All by slot and epoch. */
  readonly #holders = new Map();
  readonly #releases = new Map();
  readonly #takes = new Map();
  readonly #attempts = new Map();
  /** What sources have added to deadlines. */
  readonly #shifts = new Set([0]);
  /** Of all processes so far. */
  readonly #keyspaces = [];

  get moves(): number {
    return this.#takes.size;
  }

  /** For a node that has not started yet, and all its later processes. */
  watch(node): void {
    let current = null;
    const set = (server) => {
      current = server;
      if (server === null) return;
      const { calls } = server.services.sharding;
      const toGroup = calls.toGroup.bind(calls);
      calls.toGroup = (group, words, done) => {
        if (words[1] === 'PIECE') this.#shifts.add(JSON.parse(words[3]).shift ?? 0);
        toGroup(group, words, done);
      };
      const attach = server.reads.attach.bind(server.reads);
      server.reads.attach = (replica) => {
        attach(replica);
        this.#watchKeyspace(replica.keyspace);
      };
      if (server.node.replica !== null) this.#watchKeyspace(server.node.replica.keyspace);
    };
    Object.defineProperty(node, 'server', { get: () => current, set });
  }

  #watchKeyspace(keyspace): void {
    this.#keyspaces.push(keyspace);
    const setSlots = keyspace.setSlots.bind(keyspace);
    keyspace.setSlots = (state) => {
      const before = keyspace.slots?.state;
      setSlots(state);
      if (before !== undefined) this.#changed(keyspace, before, state);
    };
  }

  #fail(text): void {
    if (this.problems.length < 10) this.problems.push(text);
  }

  #once(map, name, value, problem): void {
    if (map.has(name) && map.get(name) !== value)
      this.#fail(`${problem}: ${map.get(name)} and ${value}`);
    map.set(name, value);
  }

  #changed(keyspace, before, state): void {
    const epochOf = (one, slot) => rangeAt(one.ranges, slot).epoch;
    for (const { first, last, epoch, group } of state.ranges) {
      if (epoch === 1) continue;
      for (let slot = first; slot <= last; slot++) {
        this.#once(this.#holders, `${slot}@${epoch}`, group, `H2: two holders of ${slot}@${epoch}`);
        if (!this.#takes.has(`${slot}@${epoch}`) && group !== state.self)
          this.#fail(`H2: ${slot}@${epoch} was never taken`);
      }
    }
    for (const slot of slotsOf(without(served(before), served(state)))) {
      if (rangeAt(state.departure?.slots ?? [], slot) === undefined)
        this.#fail(`H1: slot ${slot} was not released`);
      const name = `${slot}@${epochOf(before, slot)}`;
      const release = {
        source: state.self,
        target: state.departure?.target,
        keys: contentOf(keyspace, slot),
      };
      if (!this.#releases.has(name)) this.#releases.set(name, release);
    }
    for (const slot of slotsOf(without(served(state), served(before))))
      this.#taken(keyspace, state, slot, epochOf(state, slot));
    for (const slot of slotsOf(
      without(before.departure?.slots ?? [], state.departure?.slots ?? []),
    )) {
      this.#compare('H4', keyspace, slot, this.#releases.get(`${slot}@${epochOf(before, slot)}`));
    }
    const kept = [
      served(state),
      state.departure?.slots ?? [],
      ...state.arrivals.map(({ slots }) => slots),
    ];
    if (kept.some((slots) => overlap(slots, state.stale)))
      this.#fail(`H6: ${JSON.stringify(state)}`);
    for (const { source, attempt, slots } of state.arrivals) {
      this.#once(
        this.#attempts,
        `${source} ${attempt}`,
        state.self + JSON.stringify(slots),
        'H9: one attempt twice',
      );
    }
  }

  #taken(keyspace, state, slot, epoch): void {
    const release = this.#releases.get(`${slot}@${epoch - 1}`);
    if (release?.target !== state.self) {
      this.#fail(
        `H1: ${slot}@${epoch} is taken by ${state.self}, and released to ${release?.target}`,
      );
      return;
    }
    this.#once(
      this.#takes,
      `${slot}@${epoch}`,
      keyspace.index,
      `H2: ${slot}@${epoch} is taken twice`,
    );
    this.#compare('H3', keyspace, slot, { keys: this.#unexpired(release, keyspace, slot) });
  }

  /** Without the keys that the source, whose clock may be ahead, has expired before it sent them. */
  #unexpired({ source, keys }, target, slot) {
    const ofSource = this.#keyspaces.filter(({ slots }) => slots?.state.self === source);
    const now = Math.max(...ofSource.map(({ clock }) => clock));
    const arrived = contentOf(target, slot);
    const least = Math.min(...this.#shifts);
    const moved = (name, key) => {
      const deadline = arrived.get(name)?.deadline;
      const isShifted = this.#shifts.has(deadline - key.deadline);
      return [name, { ...key, deadline: isShifted ? deadline : key.deadline + least }];
    };
    return new Map(
      [...keys]
        .filter(([name, { deadline }]) => deadline > now || arrived.has(name))
        .map(([name, key]) => moved(name, key)),
    );
  }

  #compare(invariant, keyspace, slot, { keys }): void {
    const [was, is] = [keys, contentOf(keyspace, slot)].map((one) => textOf(one, keyspace.clock));
    if (was !== is) this.#fail(`${invariant}: slot ${slot} had ${was}, and has ${is}`);
  }
}
