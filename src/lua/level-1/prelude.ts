/**
 * What scripts find besides Lua's own libraries and those written in TypeScript. Returns the function
 * that makes a table of every error, with the place where it was raised.
 */
export const PRELUDE = `
local getinfo, type, tostring, error, rawset = debug.getinfo, type, tostring, error, rawset
local registry, enclose = debug.getregistry(), setfenv
debug, print, dofile, loadfile, getfenv, setfenv, newproxy = nil

-- As one text, which is looked at first.
local compile, concat = loadstring, table.concat
load = function(next_part, name)
  local parts = {}
  for part in next_part do
    if part == '' then break end
    parts[#parts + 1] = part
  end
  return compile(concat(parts), name or '=(load)')
end

-- Redis hands the text of its own errors to those who catch them, not the table.
local call = pcall
local function caught(ok, ...)
  if ok then return ok, ... end
  local problem = ...
  if type(problem) == 'table' and problem.err then return false, problem.err end
  return false, ...
end
pcall = function(...) return caught(call(...)) end

local protection = {
  __index = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
  __newindex = function() error('Attempt to modify a readonly table', 2) end,
}

-- The code of a library of functions finds only this; the functions themselves find everything.
if redis then
  local api = {}
  for _, name in ipairs({
    'register_function', 'log', 'LOG_DEBUG', 'LOG_VERBOSE', 'LOG_NOTICE', 'LOG_WARNING',
    'REDIS_VERSION', 'REDIS_VERSION_NUM',
  }) do api[name] = redis[name] end
  redis.register_function = nil
  setmetatable(redis, { __newindex = protection.__newindex })
  local found = setmetatable({ redis = setmetatable(api, protection) }, protection)
  local scope = { __index = found, __newindex = protection.__newindex }
  local globals = setmetatable({}, scope)
  registry.open_library = function(code)
    enclose(code, globals)()
    scope.__index = _G
    redis.replicate_commands, redis.breakpoint, redis.debug = nil
  end
end

setmetatable(_G, protection)

return function(problem)
  local level, place = 1, nil
  repeat
    level = level + 1
    place = getinfo(level, 'Sl')
  until not place or (place.what ~= 'C' and place.source ~= '=prelude')
  if type(problem) ~= 'table' then problem = { err = 'ERR ' .. tostring(problem) } end
  if place then
    rawset(problem, 'source', place.source)
    rawset(problem, 'line', place.currentline)
  end
  return problem
end
`;
