// Frames of a link from another group's node, besides those of a follower's proxy link.

/** Header: a sequence number. Body: that command's reply; empty if it ran and the reply is lost. */
export const FRAME_OUTCOME = 40;
/**
 * All outcomes are sent, and no command of an earlier connection will ever run. Header: the term, the applied
 * index, and the index up to which outcomes may have been dropped.
 */
export const FRAME_READY = 41;
/** Header: an index. The replies of all entries up to there precede this frame. */
export const FRAME_SETTLED = 42;
/** From a gateway: the link is idle from now on. The leader answers with the same frame. */
export const FRAME_IDLE = 48;
/** Milliseconds between two such frames. */
export const IDLE_INTERVAL = 5000;

// A node with a standalone port or subscribers watches the other groups. Bodies are lists of words,
// encoded like a command.

/**
 * To the leader. Header: a serial number; then, if messages are missing, the position that they follow and,
 * for position 0, their greatest age in ms, and that time by the leader's clock, which 0.3 ignores.
 * Body: the prefixes of the keys whose changes are wanted.
 * It replaces the last such frame. One with a position also asks for the group's numbers of subscribers,
 * which come as between the nodes of a group.
 */
export const FRAME_WATCH = 43;
/** Header: that serial number, and the current position. All later changes follow. */
export const FRAME_WATCHING = 44;
/**
 * Header: a position; for missed messages also the serial number that asked for them, otherwise 0; then 1 if
 * earlier ones are lost, which 0.3 ignores. Body: kind, channel and
 * text of each message; no kind for a keyspace notification.
 */
export const FRAME_NOTIFICATIONS = 45;
/** Header: the session with NOLOOP that wrote them, or 0. Body: changed keys; none: all may have changed. */
export const FRAME_CHANGED_KEYS = 46;
/** Body: number, keys and keys with a deadline of each database that is not empty. */
export const FRAME_SIZES = 47;
