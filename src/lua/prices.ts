/**
 * Steps for work that libraries do in JavaScript. What they call in C is counted there. Prices decide
 * where a script ends, so a change needs a new feature level.
 */
export const PRICES = {
  jsonValue: 100,
  jsonByte: 4,
  jsonEscapeWritten: 25,
  jsonEscapeRead: 15,
  jsonUnicodeRead: 40,
  packedValue: 70,
  packedKey: 40,
  copiedByte: 1,
  structOption: 80,
  hashedByte: 1,
};

export type Prices = Readonly<typeof PRICES>;

/** For a call of any function in JavaScript. */
export const CALL_STEPS = 50;

/** In place of that, for functions that take longer even with the smallest arguments. */
export const STEPS_BY_FUNCTION: Readonly<Record<string, number>> = {
  call: 300,
  pcall: 300,
  acl_check_cmd: 300,
  log: 150,
  sha1hex: 1500,
  error_reply: 300,
  tohex: 200,
  pack: 300,
  encode: 250,
  decode: 250,
};
