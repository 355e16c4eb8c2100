import { firstState } from '../../src/slots/state.ts';

export function slots(first: number, last: number, epoch = 1) {
  return { first, last, epoch };
}

export function held(group: string, first: number, last: number, epoch = 1) {
  return { first, last, group, epoch };
}

/** The state of group `b`, which holds 10 to 19, beside `a` with 0 to 9. */
export function stateWith(fields = {}) {
  return { ...firstState('b', []), ranges: [held('a', 0, 9), held('b', 10, 19)], ...fields };
}
