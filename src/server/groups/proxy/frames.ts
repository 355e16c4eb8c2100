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
