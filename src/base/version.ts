/** Version of balsa. */
export const VERSION = '0.4.0';

/** The version of Redis whose commands, replies and INFO fields balsa follows. */
export const REDIS_VERSION = '8.8.0';

/** What feature levels 1 to 4 report: they lack some of that version's commands. */
export const EARLIER_REDIS_VERSION = '7.4.2';
