import type { TestBase } from 'tap';

export interface TestCount {
  readonly passed: number;
  readonly failed: number;
}

/**
 * Counts the tests in a file's TAP stream, where tap itself counts assertions.
 *
 * Each assertion belongs to the innermost `t.test` around it, or else to the file. A test counts once,
 * however many of its assertions fail. A parent or a file that only groups subtests does not count,
 * unless it fails by itself. Skipped tests are left out, because the runner lists them.
 */
export class TestCounter {
  readonly #subtests: TestCounter[] = [];
  #hasAssertions = false;
  #hasFailed = false;
  #hasSkips = false;
  /** The test point with which the parent ends this subtest. A file has none. */
  #closing: { readonly ok: boolean; readonly isSkipped: boolean } | null = null;

  constructor(parser: TestBase['parser']) {
    let open: TestCounter | null = null;
    parser.on('child', (child) => {
      open = new TestCounter(child);
      this.#subtests.push(open);
    });
    parser.on('assert', ({ ok, skip, todo }) => {
      const isSkipped = Boolean(skip || todo);
      // The first test point after a subtest is its result, and no assertion.
      if (open !== null) {
        open.#closing = { ok, isSkipped };
        open = null;
      } else if (isSkipped) this.#hasSkips = true;
      else if (ok) this.#hasAssertions = true;
      else this.#hasFailed = true;
    });
  }

  count(): TestCount {
    const counts = this.#subtests.map((subtest) => subtest.count());
    const passed = counts.reduce((sum, count) => sum + count.passed, 0);
    const failed = counts.reduce((sum, count) => sum + count.failed, 0);
    if (this.#hasFailed || (failed === 0 && this.#closing?.ok === false))
      return { passed, failed: failed + 1 };
    if (this.#closing?.isSkipped) return { passed, failed };
    // A test without assertions has passed by not throwing.
    const isLeaf = this.#closing !== null && counts.length === 0 && !this.#hasSkips;
    return { passed: passed + Number(this.#hasAssertions || isLeaf), failed };
  }
}
