/** A follower answers reads without asking the leader for a read index. */
import { ReadIndexes } from '../../../src/replica/reads/read-indexes.ts';
import { replace } from './replace.ts';

replace(ReadIndexes.prototype, 'request', () => () => 0);
