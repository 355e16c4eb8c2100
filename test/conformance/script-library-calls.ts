import { CASES } from './script-library-cases.ts';

/** `show` tells types apart, and keeps the order of `pairs`. Two C libraries agree on 13 digits. */
const HELPERS = `
local function show(...)
  local all = {}
  for i = 1, select('#', ...) do
    local v = select(i, ...)
    local kind = type(v)
    if v ~= v then v = 'nan'
    elseif kind == 'number' then v = (v % 1 == 0 and '%.17g' or '%.13g'):format(v)
    elseif kind == 'string' then v = ('%q'):format(v)
    elseif kind == 'boolean' then v = tostring(v)
    elseif kind == 'table' then
      local fields = {}
      for key, value in pairs(v) do fields[#fields + 1] = show(key, value) end
      v = '{' .. table.concat(fields, ', ') .. '}'
    else v = kind end
    all[i] = v
  end
  return table.concat(all, ' ')
end
local function each(...) local t = {} for k, v in ... do t[#t + 1] = { k, v } end return t end
local function after(change, t, ...) change(t, ...) return t end
local function json(setting, value) local new = cjson.new() new[setting](value) return new end
local function long_keys() local t = {} for i = 1, 9 do t[i .. ('k'):rep(70)] = i end return t end
`;

/** A script that returns what each case of a function gives. */
export function casesOf(name: string): string {
  const calls = (CASES[name] ?? []).map((one) => `show(pcall(function() return ${one} end))`);
  return `${HELPERS} return { ${calls.join(', ').replaceAll('@', name)} }`;
}

/** Calls a function with all pairs of some awkward values, each also after a string and a list. */
export function sweep(name: string): string {
  return `${HELPERS}
  local values = { 'x', '12', 0, -1, 2.5, 2^32 + 2, 0/0, 1/0, 'table' }
  local function value(i) if values[i] == 'table' then return { 3, 1, 2 } end return values[i] end
  local results = {}
  local function try(...)
    ${name.startsWith('cjson') ? 'local cjson = cjson.new()' : ''}
    math.randomseed(1)
    results[#results + 1] = show(...) .. ': ' .. show(pcall(${name}, ...))
  end
  try()
  for a = 0, #values do
    try(value(a))
    for b = 0, #values do
      try(value(a), value(b))
      try('x12', value(a), value(b))
      try({ 3, 1, 2 }, value(a), value(b))
    end
  end
  return results`;
}
