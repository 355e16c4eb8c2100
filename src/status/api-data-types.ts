/**
 * The responses of `/api/v1` about keys, commands and users. Names and values are text with the escapes
 * `\\`, `\n`, `\r`, `\t` and `\xNN`, from which their bytes can be restored.
 */

export type KeyType =
  | 'string'
  | 'hash'
  | 'list'
  | 'set'
  | 'zset'
  | 'stream'
  | 'ReJSON-RL'
  | 'MBbloom--';

/** Null: not looked up, because the user may not, or the page is very long. */
export interface KeyView {
  readonly key: string;
  /** `key` is only the beginning of the name. */
  readonly isTruncated: boolean;
  readonly type: KeyType | null;
  /** Milliseconds left; -1: it does not expire. */
  readonly ttl: number | null;
  /** As in MEMORY USAGE. */
  readonly bytes: number | null;
  /** Bytes of a string, elements of a collection, or items of a Bloom filter. A document has none. */
  readonly length: number | null;
}

export interface KeyPage {
  readonly items: readonly KeyView[];
  /** Where to go on; null: the scan is complete. */
  readonly cursor: string | null;
  /** About how many keys this request has looked at. */
  readonly scanned: number;
  /** Matching keys that the user has no permission for. */
  readonly hidden: number;
  /** Keys in the database. Only the first page has it, and only with permission for DBSIZE. */
  readonly total: number | null;
}

/** The keys whose names begin alike, up to and including a separator. */
export interface PrefixView {
  readonly prefix: string;
  readonly keys: number;
  /** The key itself, if there is only one. */
  readonly only: KeyView | null;
}

/** Its `items` are the keys that have no further separator. */
export interface PrefixPage extends KeyPage {
  readonly prefixes: readonly PrefixView[];
}

export interface ElementView {
  /**
   * A hash's field, a list's index, a set's or sorted set's member, a stream's id, a string's offset,
   * a document's path, or a field of BF.INFO.
   */
  readonly name: string;
  /** Of a sorted set the score, of a set nothing, and of a stream the fields and values in quotes. */
  readonly value: string;
  /** Bytes of the name and of the value that are left out. */
  readonly nameOmitted: number;
  readonly valueOmitted: number;
  /** Milliseconds left, for a field that expires. */
  readonly ttl?: number;
  /** A stream's entry has its fields here too, one by one. They are absent if some are left out. */
  readonly fields?: readonly ElementView[];
}

export interface ValuePage extends KeyView {
  readonly type: KeyType;
  readonly items: readonly ElementView[];
  /** Where the next page starts; null: this is the last. */
  readonly cursor: string | null;
}

export interface ConsumerGroupView {
  readonly name: string;
  readonly consumers: number;
  readonly pending: number;
  readonly lastDeliveredId: string;
  /** Entries that are not delivered yet. It is null if deletions have made that number unknown. */
  readonly lag: number | null;
}

export interface ConsumerView {
  readonly name: string;
  readonly pending: number;
  /** Milliseconds since its last attempt to read or claim. */
  readonly idle: number;
}

/** An entry that was delivered and is not acknowledged. */
export interface PendingView {
  readonly id: string;
  readonly consumer: string;
  /** Milliseconds since its last delivery. */
  readonly idle: number;
  readonly deliveries: number;
}

export interface PendingPage {
  readonly items: readonly PendingView[];
  /** The next page starts here. It is null on the last page. */
  readonly cursor: string | null;
}

export interface IndexFieldView {
  readonly name: string;
  /** The hash's field, or the JSONPath. */
  readonly identifier: string;
  readonly type: string;
  /** The remaining words of FT.INFO about the field, such as `SORTABLE`. */
  readonly options: string;
}

/** What FT.INFO says about an index. A value is null if the reply lacks it. */
export interface IndexView {
  readonly name: string;
  /** It is `HASH` or `JSON`. */
  readonly keyType: string;
  readonly prefixes: readonly string[];
  readonly filter: string | null;
  readonly fields: readonly IndexFieldView[];
  readonly documents: number | null;
  readonly bytes: number | null;
  readonly failures: number | null;
  readonly lastFailure: { readonly key: string; readonly reason: string } | null;
}

export interface MatchView extends Pick<KeyView, 'key' | 'isTruncated'> {
  /** It is null without WITHSCORES. */
  readonly score: string | null;
  readonly fields: readonly ElementView[];
}

export interface MatchPage {
  readonly total: number;
  readonly items: readonly MatchView[];
  /** The offsets of the neighbouring pages are null where there is none. */
  readonly previous: string | null;
  readonly cursor: string | null;
}

export interface PromptView {
  /** One for each line, as redis-cli prints it. */
  readonly replies: readonly { readonly text: string; readonly isError: boolean }[];
  /** The database that is selected afterwards. */
  readonly db: number;
}

/** What the command table says about a command or subcommand. */
export interface CommandDocView {
  /** It is in capitals, and a subcommand has two words. */
  readonly name: string;
  readonly syntax: string;
  /** The fixed words among its arguments. */
  readonly keywords: readonly string[];
  readonly summary: string;
  readonly complexity: string;
  readonly since: string;
  readonly group: string;
  /** What to use instead of a deprecated command. */
  readonly replacedBy: string | null;
}

/** Times are in microseconds; the percentiles are null without `latency-tracking`. */
export interface CommandView {
  readonly name: string;
  readonly calls: number;
  readonly failed: number;
  readonly rejected: number;
  readonly microseconds: number;
  readonly p50: number | null;
  readonly p99: number | null;
}

export interface UserView {
  readonly name: string;
  readonly isOn: boolean;
  /** How many it has; null: it needs none. */
  readonly passwords: number | null;
  /** Its keys, channels, commands and selectors, as in ACL LIST. */
  readonly rules: string;
}

/** A line of ACL LOG. */
export interface DenialView {
  readonly id: number;
  readonly time: number;
  readonly user: string;
  readonly reason: string;
  readonly object: string;
  readonly count: number;
  readonly client: string;
}

export interface UsersView {
  readonly total: number;
  readonly items: readonly UserView[];
  /** Those of the asked node; null: the user may not see them. */
  readonly denials: readonly DenialView[] | null;
}
