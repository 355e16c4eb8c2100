import type { ErrorReply } from '../resp/reply.ts';

const TRANSIENT =
  /^(TIMEOUT|TRYAGAIN|CLUSTERDOWN|LOADING|MOVED|NOTLEADER|NOLEADER|NOREPLICAS|ERR leader transfer)/;

/** Whether a step of a load may succeed if it is sent again, perhaps to another node. */
export function isTransient({ text }: ErrorReply): boolean {
  return TRANSIENT.test(text);
}
