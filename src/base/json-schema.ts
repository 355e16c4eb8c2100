import { createRequire } from 'node:module';
import type * as Ajv from 'ajv';

/**
 * Gives the validator of a JSON schema, which is compiled when it is first needed. Loading ajv would take
 * a sixth of a node's start, and a lone node never gets a message to validate.
 */
export function lazyValidator<T>(schema: Ajv.Schema): () => Ajv.ValidateFunction<T> {
  let validate: Ajv.ValidateFunction<T> | undefined;
  return () => {
    if (validate !== undefined) return validate;
    const library: typeof Ajv = createRequire(import.meta.url)('ajv');
    validate = new library.Ajv({ meta: false, validateSchema: false }).compile<T>(schema);
    return validate;
  };
}
