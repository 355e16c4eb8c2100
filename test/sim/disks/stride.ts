/** Enumerations strike only every so many disk operations. `make crashes` sets 1. */
export const STRIDE: number = Number(process.env['STRIDE'] ?? 10);
