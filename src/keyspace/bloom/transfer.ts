import { demand, type PatchWriter } from '../transfer/patch.ts';
import { patchRawString, RawStringSender } from '../transfer/string.ts';
import type { Transfer } from '../types/value-type.ts';
import { BloomFilter } from './filter.ts';
import { readLayout, writeLayout } from './header.ts';

/** Each patch is the layout, then a patch of the bits as a raw string. The layout never changes alone. */
class BloomSender extends RawStringSender {
  readonly #filter: BloomFilter;

  constructor(filter: BloomFilter) {
    super(filter.bits);
    this.#filter = filter;
  }

  override write(patch: PatchWriter): void {
    writeLayout(this.#filter.layout, patch.into);
    super.write(patch);
  }
}

export const bloomTransfer: Transfer<BloomFilter> = {
  patchType: 9,
  sender: (filter) => new BloomSender(filter),
  patch(old, from) {
    const layout = readLayout(from);
    const filter = old ?? new BloomFilter(layout);
    demand(filter instanceof BloomFilter, 'the key has no Bloom filter');
    try {
      patchRawString(filter.bits, from);
    } finally {
      // Also after a malformed patch, the bits must have the length that the layout states.
      filter.layout = layout;
    }
    return filter;
  },
};
