/**
 * Subcommands that level 2 adds. At level 1 they are unknown, also to scripts and in ACL
 * rules, as they are on the nodes that run balsa 0.1.
 */
export const ADDED_AT_LEVEL_2: ReadonlySet<string> = new Set(['cluster|myshardid']);
