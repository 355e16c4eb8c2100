import t from 'tap';
import { asksForHelp, helpReply } from '../../../console/help/help.ts';
import { DOCS } from './docs.ts';

const help = (topic: string): string => helpReply(DOCS, `help ${topic}`).text;

t.test('only a single line that begins with help is kept from the server', async (t) => {
  t.same(['help', ' HELP set\n', 'helper', 'get help', 'help\nget k'].map(asksForHelp), [
    true,
    true,
    false,
    false,
    false,
  ]);
});

t.test('help explains commands, subcommands and groups', async (t) => {
  t.match(
    help('set'),
    /^SET key value \[NX .*\n {2}\w.*\n {2}Complexity: O\(1\)\n {2}Since: 1\.0\.0\n {2}Group: string$/,
  );
  t.match(help('Xinfo groups'), /^XINFO GROUPS key\n/);
  t.match(help('xinfo'), /\nXINFO CONSUMERS key group\n/);
  t.match(help('getset'), /Deprecated in favour of .*SET/);
  t.match(help('@hash'), /^HDEL key field/);
  t.match(help(''), /@hash .*@stream/);
  for (const topic of ['nope', '@nope']) t.has(helpReply(DOCS, `help ${topic}`), { isError: true });
});
