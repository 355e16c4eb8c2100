/** First byte of a value in RDB form: its type and encoding. The numbers are Redis's. */
export const RDB_STRING = 0;
export const RDB_LIST = 1;
export const RDB_SET = 2;
export const RDB_ZSET = 3;
export const RDB_HASH = 4;
export const RDB_ZSET_2 = 5;
export const RDB_MODULE_EARLY = 6;
export const RDB_MODULE = 7;
export const RDB_HASH_ZIPMAP = 9;
export const RDB_LIST_ZIPLIST = 10;
export const RDB_SET_INTSET = 11;
export const RDB_ZSET_ZIPLIST = 12;
export const RDB_HASH_ZIPLIST = 13;
export const RDB_LIST_QUICKLIST = 14;
export const RDB_STREAM = 15;
export const RDB_HASH_LISTPACK = 16;
export const RDB_ZSET_LISTPACK = 17;
export const RDB_LIST_QUICKLIST_2 = 18;
export const RDB_STREAM_2 = 19;
export const RDB_SET_LISTPACK = 20;
export const RDB_STREAM_3 = 21;
/** Hashes with field deadlines; those from before 7.4.0 do not start with the earliest deadline. */
export const RDB_HASH_DEADLINES_EARLY = 22;
export const RDB_HASH_DEADLINES_LISTPACK_EARLY = 23;
export const RDB_HASH_DEADLINES = 24;
export const RDB_HASH_DEADLINES_LISTPACK = 25;
export const RDB_STREAM_4 = 26;
export const RDB_STREAM_5 = 27;
export const RDB_ARRAY = 28;
/** Hashes that share their field names: see `decode-template.ts`. */
export const RDB_TEMPLATE_LISTPACK = 29;
export const RDB_TEMPLATE_LISTPACK_BY_ID = 30;
export const RDB_TEMPLATE_STRINGS = 31;
export const RDB_TEMPLATE_STRINGS_BY_ID = 32;
export const RDB_BITMAP = 33;
export const RDB_SET_DEADLINES_LISTPACK = 34;
export const RDB_SET_DEADLINES = 35;
export const RDB_GCRA = 36;
/** From 22 on, Valkey numbers its types independently of Redis. */
export const RDB_VALKEY_HASH_DEADLINES = 22;
export const RDB_VALKEY_PATH_HASH = 23;

/** In a file, the first byte of what is not a key. */
export const RDB_NO_EVICTION = 241;
export const RDB_TEMPLATE = 242;
export const RDB_KEY_METADATA = 243;
export const RDB_SLOT_INFO = 244;
export const RDB_FUNCTION = 245;
export const RDB_FUNCTION_EARLY = 246;
export const RDB_MODULE_DATA = 247;
export const RDB_IDLE = 248;
export const RDB_FREQUENCY = 249;
export const RDB_AUX = 250;
export const RDB_SIZES = 251;
export const RDB_DEADLINE = 252;
export const RDB_DEADLINE_SECONDS = 253;
export const RDB_DATABASE = 254;
export const RDB_END = 255;

/** The RDB version that Redis 7.0 reads and writes. */
export const RDB_VERSION_7_0 = 10;
/** Adds when stream consumers were active: the version of Redis 7.2. */
export const RDB_VERSION_7_2 = 11;
/** Adds field deadlines: the version of Redis 7.4. */
export const RDB_VERSION_7_4 = 12;
/** Adds arrays and released stream entries: the version of Redis 8.8. */
export const RDB_VERSION_8_8 = 14;
/** Adds hashes that share their field names: the version of Redis 8.10. */
export const RDB_VERSION_8_10 = 15;
/** Adds compressed bitmaps, and sets whose members expire: the version of Redis 8.12. */
export const RDB_VERSION_8_12 = 17;
/** The version of Valkey 9. Earlier releases write that of Redis 7.2. */
export const RDB_VERSION_VALKEY_9 = 80;
/** Adds path hashes: the version of Valkey 9.2. */
export const RDB_VERSION_VALKEY_9_2 = 81;
