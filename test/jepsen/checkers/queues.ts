import type { Checker, Disturbance, Operation, Violation } from '../history.ts';
import { overlaps } from './disturbances.ts';

/**
 * Elements are unique. `value`: null if nothing came. `gone`: when the client of an unanswered pop had
 * given up or died, ms of the run; null if it was answered. `rest`: what nobody popped; null if the read was
 * not answered.
 */
export type QueueAction =
  | { readonly kind: 'push'; readonly value: string }
  | { readonly kind: 'pop'; readonly value: string | null; readonly gone: number | null }
  | { readonly kind: 'rest'; readonly values: readonly string[] | null };

type Pop = Operation<QueueAction>;

function takenBy(action: QueueAction): readonly string[] {
  if (action.kind === 'rest') return action.values ?? [];
  return action.kind === 'pop' && action.value !== null ? [action.value] : [];
}

/**
 * Ms that nodes may need to learn that a client has closed its connection, on a busy machine and during a
 * fault. Until then it can be given an element.
 */
const ROUND_TRIP = 250;
const NOTICED_DESPITE_FAULT = 4000;
/** Faults that delay no message. */
const HARMLESS = ['clients', 'snapshots', 'clock-step', 'clock-drift'];

/**
 * Every acknowledged element comes out once. Only a client that was lost while it popped can take one
 * with it, and only one that had been pushed by then.
 */
export const checkQueues: Checker<QueueAction> = (history, faults = []) => {
  const pushed = new Map<string, Operation<QueueAction>>();
  const popped = new Map<string, Pop>();
  const found: Violation[] = [];
  for (const operation of history) {
    if (operation.action.kind === 'push') pushed.set(operation.action.value, operation);
  }
  const pops = history.flatMap((pop) => takenBy(pop.action).map((value) => ({ value, pop })));
  for (const { value, pop } of pops) {
    const push = pushed.get(value);
    const twin = popped.get(value);
    if (twin !== undefined) {
      const text = `${value} came out of the queue twice.`;
      found.push({ name: 'doubled', text, operations: [...(push ? [push] : []), twin, pop] });
    }
    if (push === undefined || push.outcome === 'failed') {
      const text = `${value} came out of the queue, but its push failed or never was.`;
      found.push({ name: 'unexpected', text, operations: [...(push ? [push] : []), pop] });
    }
    popped.set(value, pop);
  }
  // What is not known to be gone may still be there.
  if (history.some(({ action }) => action.kind === 'rest' && action.values === null)) return found;
  const lost = [...pushed]
    .filter(([value, { outcome }]) => outcome === 'ok' && !popped.has(value))
    .map(([, push]) => push);
  return [...found, ...unexplained(lost, history, faults)];
};

/** Lost elements that no lost client can have taken. */
function unexplained(
  lost: readonly Operation<QueueAction>[],
  history: readonly Operation<QueueAction>[],
  faults: readonly Disturbance[],
): Violation[] {
  const noticedAt = (gone: number): number => {
    const isDelayed = faults.some(
      (one) => !HARMLESS.includes(one.name) && overlaps(one, gone, gone),
    );
    return gone + (isDelayed ? NOTICED_DESPITE_FAULT : ROUND_TRIP);
  };
  const takers = history
    .flatMap(({ action }) => (action.kind === 'pop' && action.gone !== null ? [action.gone] : []))
    .map(noticedAt)
    .sort((a, b) => b - a);
  let next = 0;
  let free = 0;
  const left: Operation<QueueAction>[] = [];
  for (const push of lost.toSorted((a, b) => b.start - a.start)) {
    for (; (takers[next] ?? Number.NEGATIVE_INFINITY) >= push.start; next++) free++;
    if (free > 0) free--;
    else left.push(push);
  }
  if (left.length === 0) return [];
  const text =
    `${left.length} acknowledged elements never came out, and no client that was lost while it waited ` +
    'can have taken them.';
  return [{ name: 'lost', text, operations: left.slice(0, 20) }];
}
