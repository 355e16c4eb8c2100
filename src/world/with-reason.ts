import { messageOf } from '../base/message-of.ts';

/**
 * If all addresses of a name fail, Node's error has no message. OpenSSL's have codes and lines of its
 * source around the reason.
 */
export function withReason(error: Error & { readonly reason?: string }): Error {
  if (error.reason === 'wrong version number') return new Error('the peer does not use TLS');
  if (error.reason !== undefined) return new Error(error.reason);
  if (error.message !== '' || !(error instanceof AggregateError)) return error;
  const reasons = error.errors.map((each: unknown) => messageOf(each));
  return new Error([...new Set(reasons)].join('; '));
}
