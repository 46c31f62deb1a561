-- SPDX-License-Identifier: Apache-2.0
-- Returns the cached result if it matches the request, and otherwise tries to take the lock.
-- KEYS: lock, result. ARGV: owner, lease in ms, the first bytes of a matching result (empty: skip the cache).
-- A string reply is the result. A number is 0 if the lock was granted, or else the holder's remaining time in ms.
-- The number is wrapped in an array if an unreadable result was found and deleted.
local foreign = false
if ARGV[3] ~= '' then
    -- Read only the first bytes, so that the timing of a mismatch does not reveal the result's size.
    local begins = redis.pcall('GETRANGE', KEYS[2], 0, #ARGV[3] - 1)
    if begins == ARGV[3] then return redis.call('GET', KEYS[2]) end
    foreign = type(begins) ~= 'string' or (begins ~= '' and string.sub(begins, 1, 2) ~= string.sub(ARGV[3], 1, 2))
end
local rest = 0
if not redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
    rest = redis.call('PTTL', KEYS[1])
    -- Nebis' locks always have a TTL. A value without one would block the key for ever, so overwrite it.
    if rest < 0 or redis.pcall('GET', KEYS[1]) == ARGV[1] then
        redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
        rest = 0
    elseif rest == 0 then
        rest = 1
    end
end
if foreign then
    redis.call('DEL', KEYS[2])
    return { rest }
end
return rest
