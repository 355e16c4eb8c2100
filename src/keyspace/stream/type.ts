import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { RdbStream } from '../rdb/rdb-value.ts';
import { patchStream, StreamSender } from '../transfer/stream.ts';
import { COPIED_ELEMENT_BYTES, COPIED_NODE_BYTES, TABLE_BYTES } from '../types/costs.ts';
import type { ValueType } from '../types/value-type.ts';
import { RECEIPT_STEPS } from './producers-rdb.ts';
import { streamRdb } from './rdb.ts';
import { streamForm } from './snapshot-form.ts';
import type { Stream } from './stream.ts';

/** Of a copied node, besides its entries. */
const NODE_BYTES = 400;

export const streamType: ValueType<Stream, RdbStream> = {
  level: FIRST_LEVEL,
  mayBeEmpty: true,
  tag: 8,
  snapshot: streamForm,
  packing: null,
  rdb: streamRdb,
  transfer: {
    patchType: 7,
    sender: (value) => new StreamSender(value),
    patch: patchStream,
    // The RDB decoder also refuses some streams that commands can build.
    needsPatches: () => true,
  },
  spendCopy(costs, { entries: { nodes }, groups, producers }) {
    costs.spendBytes(TABLE_BYTES);
    costs.raw(nodes.count * NODE_BYTES + nodes.usedBytes);
    if (producers !== undefined) {
      costs.spendSteps(producers.size * RECEIPT_STEPS);
      costs.spendBytes(producers.memory());
    }
    for (const { pending, consumers } of groups) {
      costs.answer(pending.size, COPIED_ELEMENT_BYTES);
      costs.answer(consumers.length, COPIED_NODE_BYTES);
    }
  },
};
