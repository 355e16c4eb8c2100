/**
 * Where work on documents is charged: a command's budget, which throws when it runs out. Charges depend
 * on a document's text alone, and never on its pages or caches, which differ between nodes.
 */
export interface Meter {
  spendSteps(count: number): void;
  spendBytes(count: number): void;
}

/** For work that no log entry pays for. */
export const UNMETERED: Meter = { spendSteps() {}, spendBytes() {} };
