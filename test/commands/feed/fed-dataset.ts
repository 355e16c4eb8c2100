import { asLogIndex, asUnixMs } from '../../../src/base/ids.ts';
import { ApplyContext } from '../../../src/commands/apply-context.ts';
import { arityError } from '../../../src/commands/command-table.ts';
import { beginEntry } from '../../../src/commands/entry-budget.ts';
import { FEED_FORMAT } from '../../../src/commands/feed/effect-writer.ts';
import { feedArgs } from '../../../src/commands/feed/feed-entry.ts';
import { runRecorded } from '../../../src/commands/feed/recorder.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Feed } from '../../../src/replica/feed/feed.ts';
import { Args } from '../../../src/resp/args.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { parseCommand } from '../../../src/resp/command-parser.ts';
import { isError } from '../../../src/resp/reply.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';

const table = wholeTable(sharedScripts);
const UNTIMED = { start: () => -1, stop: () => false, enter() {}, leave() {}, explain() {} };

/** A keyspace with a feed, to which commands are applied as entries. Its clock begins at 1000000. */
export class FedDataset {
  readonly keyspace: Keyspace = new Keyspace();
  readonly feed: Feed = new Feed(this.keyspace);
  readonly #context = new ApplyContext(this.keyspace, UNTIMED, () => {});
  now = 1_000_000;
  db = 0;

  constructor(...commands: readonly string[]) {
    const feed = { id: 'id', format: FEED_FORMAT, cluster: 'cluster', isVolatile: false };
    this.apply(feedArgs({ kind: 'open', feed }).strings());
    this.apply(feedArgs({ kind: 'ping' }).strings());
    for (const command of commands) this.apply(command);
  }

  /** Returns what the entry has added to the feed, with words separated by blanks. */
  apply(command: string | readonly string[]): string[] {
    return textsOf(this.effects(command));
  }

  /** The same as bytes. */
  effects(command: string | readonly string[]): Buffer {
    const { keyspace, feed } = this;
    const words = typeof command === 'string' ? command.split(' ') : command;
    const bytes = encodeCommand(words);
    const args = Args.of(words);
    const found = table.resolveInternal(args);
    if (isError(found) || found.kind === 'local') throw new Error(`cannot apply ${words[0]}`);
    const request = arityError(found, args) ?? found.parse(args);
    if (isError(request)) throw new Error(request.text);
    const { running } = feed;
    const from = running?.state.offset ?? 0;
    keyspace.advance(asUnixMs(this.now), asLogIndex(keyspace.index + 1));
    const { clock: now, index } = keyspace;
    const context = Object.assign(this.#context, { now, index, db: keyspace.database(this.db) });
    running?.recorder.begin(bytes, 0, bytes.length);
    beginEntry(context.budget, keyspace);
    runRecorded(context, found, request, null);
    feed.applied(running);
    const parts: Buffer[] = [];
    for (let at = from; running !== null && at < running.backlog.end; ) {
      const part = running.backlog.read(at);
      parts.push(part);
      at += part.length;
    }
    return Buffer.concat(parts);
  }
}

export function textsOf(bytes: Buffer, length: number = bytes.length): string[] {
  const texts: string[] = [];
  const args = new Args();
  for (let at = 0; at < length; texts.push(args.strings().join(' ')))
    at = parseCommand(bytes, at, length, args);
  return texts;
}

/** `script`: lines of `command => effect; effect`. Returns it with the effects that there really are. */
export function replayed(script: string, data: FedDataset = new FedDataset()): string {
  return script.replace(/^( +)(.*) =>.*$/gm, (_, indent, command) => {
    const effects = data.apply(command).filter((text) => text !== 'MULTI' && text !== 'EXEC');
    return `${indent}${command} => ${effects.join('; ')}`.trimEnd();
  });
}
