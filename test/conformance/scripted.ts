import type { Draw } from './draw.ts';
import type { Step, Words } from './generator.ts';

/** Programs that run the command in ARGV; its reply comes back through Lua. */
const PROGRAMS: readonly string[] = [
  'return redis.call(unpack(ARGV))',
  'return redis.pcall(unpack(ARGV))',
  'redis.setresp(3) return redis.pcall(unpack(ARGV))',
  'return cmsgpack.unpack(cmsgpack.pack(redis.pcall(unpack(ARGV))))',
];
const [PLAIN = ''] = PROGRAMS;
/** Commands that mean something else in a script, tell of one node only, or have replies of their own. */
const NOT_IN_SCRIPTS =
  /^(multi|exec|discard|watch|unwatch|select|[hsz]?scan|randomkey|object|xinfo|geo\w+)$/i;
/** Redis 7.0 refuses these in scripts; later versions run them without waiting. */
const BLOCKS = /^b[lrz]/i;
const WITHOUT_NAME = 3;

/** The same command, run by a script. `newer`: the other side is Redis 8. */
export function scripted(draw: Draw, step: Step, newer: boolean): Step {
  const isPlain = step.valid === undefined && step.free === undefined;
  const isRefused =
    draw.comparable && !newer && step.commands.some(([name = '']) => BLOCKS.test(name));
  if (!isPlain || isRefused || step.commands.some(([name = '']) => NOT_IN_SCRIPTS.test(name)))
    return step;
  return { commands: step.commands.map((words) => ['EVAL', programFor(draw), '0', ...words]) };
}

function programFor(draw: Draw): string {
  return draw.chance(0.4) ? PLAIN : draw.pick(PROGRAMS);
}

/** The command that a script of {@link scripted} runs, or the command itself. */
export function commandIn(words: Words): Words {
  return words[0] === 'EVAL' ? words.slice(WITHOUT_NAME) : words;
}
