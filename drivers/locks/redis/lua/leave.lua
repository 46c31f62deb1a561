-- SPDX-License-Identifier: Apache-2.0
-- If the owner holds the lock, caches the result, releases the lock and notifies waiters. Otherwise does nothing.
-- KEYS: lock, result. ARGV: owner, channel (empty: do not publish), [TTL in ms, result].
if redis.pcall('GET', KEYS[1]) ~= ARGV[1] then return 0 end
-- Caching and publishing may fail on full memory or a missing privilege. The lock must still be released.
if ARGV[4] then redis.pcall('SET', KEYS[2], ARGV[4], 'PX', ARGV[3]) end
redis.call('DEL', KEYS[1])
if ARGV[2] ~= '' then redis.pcall('PUBLISH', ARGV[2], '') end
return 1
