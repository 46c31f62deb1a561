-- SPDX-License-Identifier: Apache-2.0
-- Replaces the owner's ticket with the result, or deletes it, and notifies waiters. A purge holds the lock.
-- KEYS: lock, result. ARGV: ticket, channel (empty: do not publish), [TTL in ms, result].
if ARGV[2] ~= '' then redis.pcall('PUBLISH', ARGV[2], '') end
if redis.pcall('GET', KEYS[2]) ~= ARGV[1] then return 0 end
if ARGV[4] and not redis.pcall('GET', KEYS[1]) then
    redis.pcall('SET', KEYS[2], ARGV[4], 'PX', ARGV[3])
else
    redis.call('DEL', KEYS[2])
end
return 1
