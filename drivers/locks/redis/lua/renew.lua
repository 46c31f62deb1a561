-- SPDX-License-Identifier: Apache-2.0
-- Extends the lock if the owner holds it. KEYS: lock. ARGV: owner, lease in ms.
if redis.pcall('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])
