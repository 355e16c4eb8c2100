export const REPLY_OF_WRITE = 0;
export const REPLY_OF_READ = 1;

/** The reply comes from elsewhere: another node, an election, a long administrative task. */
export const REPLY_FROM_ELSEWHERE = 2;

export const REPLY_READY = 3;

/** What it begins as if it is no reply: ready, and never silenced. */
export const PUSHED = 4;

/** A blocking read waits on this leader, without an entry. */
export const REPLY_OF_BLOCKED_READ = 5;
