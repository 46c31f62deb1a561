-- SPDX-License-Identifier: Apache-2.0
-- Returns the type and PTTL of a key that is named like a version 1 lock. KEYS: its name.
-- The type is 'nebis' for a value that `v1-compat` wrote.
local type = redis.call('TYPE', KEYS[1]).ok
if type == 'string' and redis.call('GETRANGE', KEYS[1], 0, 5) == 'nebis:' then type = 'nebis' end
return { type, redis.call('PTTL', KEYS[1]) }
