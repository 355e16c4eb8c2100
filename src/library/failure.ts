import type { ServerError } from './api.ts';

export class Failure extends Error implements ServerError {
  override readonly name = 'BalsaError';
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
