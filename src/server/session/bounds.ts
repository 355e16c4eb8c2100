/** A client with this many unanswered commands is not read further until some are answered. */
export const MAX_PENDING_COMMANDS = 65_536;

/** The same for relayed commands: another node sends their replies, whether or not the client reads. */
export const MAX_RELAYED_COMMANDS = 2048;

/** A client with this many unread bytes of replies gets no more until it reads them. */
export const MAX_UNREAD_REPLY_BYTES: number = 16 * 1024 * 1024;
