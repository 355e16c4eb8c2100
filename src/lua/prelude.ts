/**
 * Builds the sandbox from the libraries. Returns the function that makes a table of every error, with
 * the place where it was raised. The library `sandbox` is there for this code alone.
 */
export const PRELUDE = `
local getinfo, registry, setfenv = debug.getinfo, debug.getregistry(), setfenv
local set_read_only, guard = sandbox.set_read_only, { __index = sandbox.missing_global }
debug, print, dofile, loadfile, getfenv, _G.setfenv, newproxy, sandbox = nil

local function protect(t)
  set_read_only(t, true)
  return t
end
protect(guard)

-- The code of a library of functions finds only this; the functions themselves find everything.
local function loading_api(register_function)
  local api = { register_function = register_function }
  for name, value in pairs(redis) do
    if name == 'log' or name:find('^LOG_') or name:find('^REDIS_') then api[name] = value end
  end
  return protect(setmetatable(api, guard))
end
local apis = {
  redis = loading_api(redis.register_function),
  server = loading_api(server.register_function),
}
local scope = { __index = setmetatable(apis, guard) }
local globals = protect(setmetatable({}, scope))
registry.open_library = function(code)
  setfenv(code, globals)()
  scope.__index = _G
  set_read_only(redis, false)
  redis.replicate_commands, redis.breakpoint, redis.debug = nil
  protect(redis)
end

redis.register_function = nil
server = redis
cjson = cjson.new()
setmetatable(_G, guard)
protect(getmetatable(''))
for _, value in pairs(_G) do
  if type(value) == 'table' then protect(value) end
end

return function(problem)
  local place = getinfo(2, 'Sl')
  if place and place.what == 'C' then place = getinfo(3, 'Sl') end
  local text
  if type(problem) == 'table' then text = problem.err else text = 'ERR ' .. tostring(problem) end
  if type(text) == 'number' then text = tostring(text) end
  if type(text) == 'string' then text = text:sub(1, (text:find('\\0', 1, true) or 0) - 1) end
  return { err = text, source = place and place.source, line = place and place.currentline }
end
`;
