/** Commands, applied entries and turns together, in one second, from which a node counts as busy. */
const BUSY_RATE = 1000;
/** In ms. */
const PERIOD = 500;

interface LoadSource {
  now(): number;
  readonly events: { readonly tick: { add(listener: () => void): void } };
  readonly statistics: { readonly commands: number };
  readonly node: {
    readonly member: {
      readonly applied: number;
      readonly turns: { readonly count: number };
    } | null;
  };
}

/** Reports when a node becomes busy, and when it is calm again. It starts calm. */
export function watchLoad(source: LoadSource, changed: (isBusy: boolean) => void): void {
  let last = { at: source.now(), work: 0, isBusy: false };
  source.events.tick.add(() => {
    const at = source.now();
    if (at < last.at + PERIOD) return;
    const { member } = source.node;
    // A follower that confirms its leader's reads has only turns.
    const work = source.statistics.commands + (member ? member.applied + member.turns.count : 0);
    const isBusy = (1000 * (work - last.work)) / (at - last.at) >= BUSY_RATE;
    if (isBusy !== last.isBusy) changed(isBusy);
    last = { at, work, isBusy };
  });
}
