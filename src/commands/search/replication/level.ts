import { type FeatureLevel, FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Recorder } from '../../feed/recorder.ts';
import { catalogItems } from '../catalog.ts';
import { sendNote } from './notes.ts';

/** The level has risen. Replicas have heard of no definition below level 4, so they get all now. */
export function sendEarlierIndexes(keyspace: Keyspace, before: FeatureLevel): void {
  const { recorder } = keyspace;
  if (before >= FOURTH_LEVEL || !(recorder instanceof Recorder)) return;
  for (const item of catalogItems(keyspace)) sendNote(recorder.out, keyspace, item, false);
}
