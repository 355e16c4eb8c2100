// The prefixes of definitions in the system keyspace.

export const SEARCH_ITEM = 'search:';
/** Holds the arguments of FT.CREATE after the name, as a JSON array. */
export const INDEX = 'search:index:';
/** Holds the name of an index. */
export const ALIAS = 'search:alias:';
