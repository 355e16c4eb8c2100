import type { PromptView } from '../../src/status/api-data-types.ts';
import { commandOf, type Docs, groupsIn, subcommandsOf, usageOf, wordsIn } from './lookup.ts';

type Reply = PromptView['replies'][number];

/** Whether the input is one line that asks for help. As in redis-cli, the server never sees it. */
export function asksForHelp(input: string): boolean {
  return wordsIn(input)[0] === 'HELP' && !input.trim().includes('\n');
}

function overview(docs: Docs): string[] {
  return docs.map((doc) => `${usageOf(doc)}\n  ${doc.summary}`);
}

function linesAbout(docs: Docs, topic: readonly string[]): string[] {
  const [first] = topic;
  if (first === undefined) {
    return [
      'help <command> explains a command, and help @<group> lists the commands of a group.',
      `Groups: ${groupsIn(docs).join(' ')}`,
    ];
  }
  if (first.startsWith('@'))
    return overview(docs.filter(({ group }) => `@${group}` === first.toLowerCase()));
  const doc = commandOf(docs, topic);
  if (doc === undefined) return [];
  return [
    ...overview([doc]),
    ...(doc.replacedBy === null ? [] : [`  Deprecated in favour of ${doc.replacedBy}.`]),
    `  Complexity: ${doc.complexity}`,
    `  Since: ${doc.since}`,
    `  Group: ${doc.group}`,
    ...overview(subcommandsOf(docs, doc.name)),
  ];
}

/** Answers `help`, `help command [subcommand]` and `help @group`. */
export function helpReply(docs: Docs, input: string): Reply {
  const topic = wordsIn(input).slice(1);
  const lines = linesAbout(docs, topic);
  if (lines.length > 0) return { text: lines.join('\n'), isError: false };
  return {
    text: `(error) No command or group is called ${topic[0]}. Type help for the groups`,
    isError: true,
  };
}
