import timers from 'node:timers';

/**
 * Node's own timers, taken before a test replaces them. A fake one would not keep the program alive
 * while it waits for a node, and would expire when the test advances its clock.
 */
export const setRealTimeout: typeof timers.setTimeout = timers.setTimeout;
export const clearRealTimeout: typeof timers.clearTimeout = timers.clearTimeout;
