import { sha1 } from '../../../../src/base/sha1.ts';

const FAILS_HALFWAY = `redis.call('incr', 'script:half')
   redis.call('publish', 'script', 'half')
   redis.call('lpush', 'script:half', 'fails')`;

/** Whether this is the one error that {@link SCRIPTS} are meant to give. */
export function isIntendedFailure(error: string): boolean {
  return error.startsWith('WRONGTYPE') && error.includes(sha1(FAILS_HALFWAY));
}

/**
 * Scripts that write what could differ between nodes if anything could: orders of tables and keys,
 * addresses, time, chance, steps of scans, memory in use.
 */
export const SCRIPTS: readonly string[] = [
  `local found = {}
   for _, key in ipairs(redis.call('keys', '*')) do found[key] = redis.call('type', key).ok end
   local words = {}
   for key, kind in pairs(found) do words[#words + 1] = key .. kind end
   redis.call('set', 'script:order', redis.sha1hex(table.concat(words)))`,
  `local now = redis.call('time')
   redis.call('set', 'script:time', now[1] .. now[2], 'px', 50)
   return math.random(1000)`,
  `local key = redis.call('randomkey')
   if key then redis.call('set', 'script:random', key .. math.random()) end`,
  `local found = redis.call('scan', '0', 'count', '2')
   redis.call('set', 'script:scan', found[1] .. table.concat(found[2], ' '))`,
  `for _, key in ipairs(redis.call('keys', '*')) do
     local scan = ({ hash = 'hscan', set = 'sscan', zset = 'zscan' })[redis.call('type', key).ok]
     if scan then
       local found = redis.call(scan, key, '0', 'count', '3')
       redis.call('hset', 'script:scans', scan, table.concat(found[2], ' '))
     end
   end`,
  `for _, key in ipairs(redis.call('keys', '*')) do
     if redis.call('type', key).ok == 'set' then
       local member = redis.call('spop', key)
       if member then redis.call('rpush', 'script:taken', member) end
     end
   end
   redis.call('ltrim', 'script:taken', -20, -1)`,
  `local keys = { [{}] = 1, [tostring] = 2, [{}] = 3, [function() end] = 4 }
   local order = ''
   for key, value in pairs(keys) do order = order .. value .. tostring(key) end
   redis.call('set', 'script:addresses', order .. collectgarbage('count'))`,
  `local json = cjson.encode({ third = 1 / 3, list = { 1.5, 2, 1e100 }, nothing = cjson.null })
   redis.call('set', 'script:json', json .. cmsgpack.pack(cjson.decode(json), math.pi))`,
  FAILS_HALFWAY,
  `local t = {}
   for i = 1, 3000 do t['key' .. i * 7919 % 3001] = i end
   local sum = 0
   for key, value in pairs(t) do sum = (sum * 31 + value) % 1000003 end
   redis.call('set', 'script:pairs', sum)`,
];

/** Writes a key that it has not declared. */
export const WRITE_SECOND = "return redis.call('SET', ARGV[1], 'x')";
/** Only the script's own check keeps it out of a slot that its group does not serve. */
export const INCREMENT_UNDECLARED = "return redis.call('INCR', ARGV[1])";
