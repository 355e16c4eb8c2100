import type { Test } from 'tap';

/** One round of a program's work, numbered from 1. It checks what it reads, earlier rounds' data too. */
export type Round = (n: number) => Promise<void>;

/** Connects to `url` until the end of `t`, and creates its indexes. */
export type Program = (t: Test, url: string) => Promise<Round>;
