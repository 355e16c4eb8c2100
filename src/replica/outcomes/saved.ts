import { asLogIndex, asNodeId, type LogIndex, type NodeId } from '../../base/ids.ts';
import type { Origin } from '../entry-header.ts';

/** `reply` is encoded in the client's protocol; null: it was too large to keep. */
export type SavedOutcome = readonly [index: LogIndex, sequence: number, reply: Uint8Array | null];

/** In a snapshot: the outcomes that one node may not have seen yet. */
export interface SavedOutcomes {
  readonly node: NodeId;
  readonly incarnation: number;
  /** Outcomes up to this entry may have been dropped for lack of room. */
  readonly droppedUpTo: LogIndex;
  readonly outcomes: readonly SavedOutcome[];
}

export type PackedOutcomes = [number, number, number, readonly SavedOutcome[]];
export type PackedOrigin = [number, number, number, 2 | 3];

export function packOutcomes(saved: SavedOutcomes): PackedOutcomes {
  return [saved.node, saved.incarnation, saved.droppedUpTo, saved.outcomes];
}

export function unpackOutcomes([
  node,
  incarnation,
  dropped,
  outcomes,
]: PackedOutcomes): SavedOutcomes {
  return { node: asNodeId(node), incarnation, droppedUpTo: asLogIndex(dropped), outcomes };
}

export function packOrigin({ node, incarnation, sequence, protocol }: Origin): PackedOrigin {
  return [node, incarnation, sequence, protocol];
}

export function unpackOrigin([node, incarnation, sequence, protocol]: PackedOrigin): Origin {
  return { node: asNodeId(node), incarnation, sequence, protocol };
}

/** Whether unpacked values have the types that their readers rely on. */
export function areSound({ node, incarnation, droppedUpTo, outcomes }: SavedOutcomes): boolean {
  if (![node, incarnation, droppedUpTo].every(Number.isInteger)) return false;
  return (
    Array.isArray(outcomes) &&
    outcomes.every(
      ([index, sequence, reply]) =>
        Number.isInteger(index) &&
        Number.isInteger(sequence) &&
        (reply === null || reply instanceof Uint8Array),
    )
  );
}
