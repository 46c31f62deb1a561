-- SPDX-License-Identifier: Apache-2.0
-- Takes the version 1 lock for a Nebis attempt. KEYS: its name. ARGV: our mark, lease in ms.
-- Returns 0 if the attempt may run, or else the holder's remaining time in ms. A lock without a TTL always gives 1000.
if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 0 end
local held = redis.pcall('GET', KEYS[1])
-- A value that is not a string is not a lock, and it makes version 1's SET fail too.
if type(held) ~= 'string' then return 0 end
-- Overwrite a Nebis mark. The caller already holds Nebis' own lock, which decides among Nebis instances.
if string.sub(held, 1, 6) == 'nebis:' then
    redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
    return 0
end
local rest = redis.call('PTTL', KEYS[1])
if rest < 0 then return 1000 end
if rest == 0 then return 1 end
return rest
