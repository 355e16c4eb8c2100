import type { Draw } from '../draw.ts';
import type { Generator } from '../generator.ts';
import { drawnFrom, fewEitherWay, scanOptions, TAKES_ALL } from '../shared.ts';

function fields(draw: Draw): string[] {
  return draw.several(draw.look.bulk, () => [draw.member(), draw.value()]);
}

export const hashCommands: readonly Generator[] = [
  { name: 'hset', weight: 6, make: (d) => ['HSET', d.key('hash'), ...fields(d)] },
  { name: 'hmset', make: (d) => ['HMSET', d.key('hash'), ...fields(d)] },
  { name: 'hsetnx', weight: 2, make: (d) => ['HSETNX', d.key('hash'), d.member(), d.value()] },
  { name: 'hget', weight: 2, make: (d) => ['HGET', d.key('hash'), d.member()] },
  { name: 'hmget', make: (d) => ['HMGET', d.key('hash'), ...d.members()] },
  { name: 'hdel', weight: 2, make: (d) => ['HDEL', d.key('hash'), ...d.members()] },
  { name: 'hexists', make: (d) => ['HEXISTS', d.key('hash'), d.member()] },
  { name: 'hlen', make: (d) => ['HLEN', d.key('hash')] },
  { name: 'hstrlen', make: (d) => ['HSTRLEN', d.key('hash'), d.member()] },
  { name: 'hgetall', make: (d) => ['HGETALL', d.key('hash')] },
  { name: 'hkeys', make: (d) => ['HKEYS', d.key('hash')] },
  { name: 'hvals', make: (d) => ['HVALS', d.key('hash')] },
  {
    name: 'hincrby',
    weight: 2,
    make: (d) => ['HINCRBY', d.key('hash'), d.member(), d.integer()],
  },
  {
    name: 'hincrbyfloat',
    weight: 2,
    make: (d) => ['HINCRBYFLOAT', d.key('hash'), d.member(), d.value()],
  },
  {
    name: 'hscan',
    spoil: 'shape',
    make: (d) => ['HSCAN', d.key('hash'), '0', ...scanOptions(d), ...TAKES_ALL],
  },
  {
    name: 'hrandfield',
    weight: 2,
    make: (d) =>
      drawnFrom(d, {
        key: d.key('hash'),
        all: 'HGETALL',
        draws: 'HRANDFIELD',
        pairs: 'WITHVALUES',
      }),
  },
  {
    name: 'hrandfield',
    only: 'free',
    make: (d) => ['HRANDFIELD', d.key('hash'), ...d.maybe(0.7, fewEitherWay(d))],
  },
];
