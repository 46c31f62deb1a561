-- SPDX-License-Identifier: Apache-2.0
-- Returns the cached result, if any. KEYS: lock, result.
local kept = redis.pcall('GET', KEYS[2])
if type(kept) == 'string' then return kept end
return false
