import type { Database, Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import type { Reply } from '../../resp/reply.ts';
import type { DataCommand } from '../command.ts';
import type { EffectWriter, Word } from './effect-writer.ts';

/** A write command that is being applied, as its effect sees it. */
export interface Call {
  readonly command: DataCommand;
  readonly request: unknown;
  readonly keyspace: Keyspace;
  readonly db: Database;
  readonly out: EffectWriter;
  /** Some keys or fields count as gone, but are not deleted yet: a replica still has them. */
  readonly hasLeftovers: boolean;
  /** Known after {@link run}: the reply, and the changed keys in the order of their changes. */
  readonly reply: Reply;
  readonly keys: readonly string[];
  /** Runs the command. Returns whether it has changed something that its effect must tell. */
  run(): boolean;
  /** Its arguments. A command that has waited has none. */
  words(): Args;
  /** Sends a command in the same database. */
  send(words: readonly Word[]): void;
  /** Sends the command itself. */
  repeat(): void;
  /** Sends the changed keys whole. */
  sendResults(): void;
}

/** Runs a command once, and sends what brings a replica to the same data. */
export type Effect = (call: Call) => void;
