import type { Disturbance } from '../history.ts';

/** Ms after a fault in which nodes reopen their links, elect a leader and catch up. */
export const AFTERMATH = 4000;

/** Whether the fault, or its aftermath, reaches into this time. */
export function overlaps({ start, end }: Disturbance, from: number, to: number): boolean {
  return start <= to && from <= end + AFTERMATH;
}
