/** A node misses its proxied write in the log, and sends it to the next leader too. */
import { Fates } from '../../../src/server/proxy/fates.ts';
import { replace } from './replace.ts';

replace(Fates.prototype, 'ended', () => () => {});
