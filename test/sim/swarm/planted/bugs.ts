import type { Bug, Bugs } from './bug.ts';
import { DEPLOYMENT_BUGS } from './deployments.ts';
import { GATEWAY_BUGS } from './gateways.ts';
import { INVARIANT_BUGS } from './invariants.ts';
import { PATCHES } from './patches.ts';
import { SERVING_BUGS } from './serving.ts';
import { STORAGE_BUGS } from './storage.ts';

/** All planted bugs, by their names for `make swarm PLANTED=name`. */
export const BUGS: Bugs = {
  // The loader plants these, so nothing is left to do once the server is loaded.
  ...Object.fromEntries(Object.keys(PATCHES).map((name) => [name, {}])),
  ...SERVING_BUGS,
  ...INVARIANT_BUGS,
  ...DEPLOYMENT_BUGS,
  ...GATEWAY_BUGS,
  ...STORAGE_BUGS,
};

export function bugNamed(name: string): Bug {
  if (Object.hasOwn(BUGS, name)) return BUGS[name];
  throw new Error(`Unknown bug '${name}': choose one of ${Object.keys(BUGS).join(', ')}`);
}
