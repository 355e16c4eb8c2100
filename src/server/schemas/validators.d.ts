/** The module that tools/schemas.js generates. */
import type { SchemaName } from './schemas.ts';

export interface Validator {
  <T>(value: unknown): value is T;
  /** Of the last call. */
  readonly errors?: readonly { readonly instancePath: string; readonly message?: string }[] | null;
}

export const validators: Readonly<Record<SchemaName, Validator>>;
