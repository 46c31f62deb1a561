-- SPDX-License-Identifier: Apache-2.0
-- Deletes a key if it is a version 1 lock. KEYS: its name. ARGV: '1' to delete it even if it has a TTL.
-- The checks and the deletion are atomic, so the key cannot change between them.
if redis.call('TYPE', KEYS[1]).ok ~= 'string' then return 0 end
-- Keep the locks that `v1-compat` takes, because they block version 1 instances.
if redis.call('GETRANGE', KEYS[1], 0, 5) == 'nebis:' then return 0 end
if ARGV[1] ~= '1' and redis.call('PTTL', KEYS[1]) ~= -1 then return 0 end
return redis.call('DEL', KEYS[1])
