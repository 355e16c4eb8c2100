/**
 * A feature level fixes what log entries do, what they are charged, and which entries, records and
 * frames exist. The cluster has one, and raises it through the log.
 */
export type FeatureLevel = number;

/** balsa 0.1. A log or snapshot that names no level has this one. */
export const FIRST_LEVEL: FeatureLevel = 1;

/** The highest level that this build supports. It supports all lower ones too. */
export const NEWEST_LEVEL: FeatureLevel = 2;
