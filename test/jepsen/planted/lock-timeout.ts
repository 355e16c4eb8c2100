/** An old lock is released even if its transaction has committed. */
import { Ledger } from '../../../src/slots/commit/ledger.ts';
import { replace } from './replace.ts';

// Without the record, each inquiry ends in an abort.
replace(
  Ledger.prototype,
  'commit',
  (original) =>
    function (this: Ledger, decision) {
      original.call(this, { ...decision, writers: [] });
    },
);
