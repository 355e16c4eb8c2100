/** Version of this package. Must match package.json, which a test checks. */
export const VERSION = '0.4.0';
