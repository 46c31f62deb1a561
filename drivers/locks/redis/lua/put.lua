-- SPDX-License-Identifier: Apache-2.0
-- Caches a result, or deletes it if there are no arguments. KEYS: lock, result. ARGV: [TTL in ms, result].
if ARGV[1] then
    redis.call('SET', KEYS[2], ARGV[2], 'PX', ARGV[1])
else
    redis.call('DEL', KEYS[2])
end
return 1
