/** A bad document, path or operation. The message is the client's error, with its code first. */
export class JsonError extends Error {
  override readonly name = 'JsonError';
}

const QUOTED_CHARS = 128;

/** The beginning of a client's text, for an error message. */
export function excerpt(text: string): string {
  return text.length > QUOTED_CHARS ? `${text.slice(0, QUOTED_CHARS)}...` : text;
}
