/** Bounds every list of servers that discovery keeps or sends. */
export const MAX_SERVERS = 1024;
export const MAX_OWN_ADDRESSES = 4;
