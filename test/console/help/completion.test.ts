import t from 'tap';
import { completionOf } from '../../../console/help/completion.ts';
import { DOCS } from './docs.ts';

const choices = (line: string): readonly string[] => completionOf(DOCS, line).choices;

t.test('commands are completed in the case in which they are typed', async (t) => {
  t.same(completionOf(DOCS, '  hse'), { typed: 'hse', choices: ['hset', 'hsetex', 'hsetnx'] });
  t.same(choices('HEL'), ['HELLO', 'HELP']);
  t.same(choices('FT.SEA'), ['FT.SEARCH']);
});

t.test('subcommands, keywords and the topics of help follow their command', async (t) => {
  t.same(choices('xinfo '), ['consumers', 'groups', 'help', 'stream']);
  t.same(choices('XINFO STREAM key F'), ['FULL']);
  t.same(choices('set "a b" v e'), ['ex', 'exat']);
  t.same(choices('help xinfo g'), ['groups']);
  t.same(choices('help @str'), ['@stream', '@string']);
});

t.test('nothing is offered for an empty word, in quotes, or for an unknown command', async (t) => {
  const lines = [
    '',
    ' ',
    'set k ',
    'set k "a e',
    "set k 'a e",
    'set k "a\\" e',
    'xinfo "',
    'nope e',
    'help set e',
  ];
  for (const line of lines) t.same(choices(line), [], line);
});
