import { bitmapCommands } from './bitmap/bitmap-commands.ts';
import { bloomCommands } from './bloom/bloom-commands.ts';
import type { Command } from './command.ts';
import { geoCommands } from './geo/geo-commands.ts';
import { hashCommands } from './hash/hash-commands.ts';
import { hyperloglogCommands } from './hyperloglog/hyperloglog-commands.ts';
import { jsonCommands } from './json/json-commands.ts';
import { keyCommands } from './keys/key-commands.ts';
import { listCommands } from './list/list-commands.ts';
import { publish, spublish } from './pubsub/publish.ts';
import { searchCommands } from './search/search-commands.ts';
import { setCommands } from './set/set-commands.ts';
import { sortedSetCommands } from './sorted-set/sorted-set-commands.ts';
import { streamCommands } from './stream/stream-commands.ts';
import { stringCommands } from './string/string-commands.ts';

/** The commands on the dataset, by family. With those about the node they form the whole table. */
export const dataCommands: readonly Command[] = [
  ...stringCommands,
  ...bitmapCommands,
  ...geoCommands,
  ...hashCommands,
  ...hyperloglogCommands,
  ...listCommands,
  ...setCommands,
  ...sortedSetCommands,
  ...streamCommands,
  ...jsonCommands,
  ...bloomCommands,
  ...searchCommands,
  ...keyCommands,
  publish,
  spublish,
];
