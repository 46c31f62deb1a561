-- SPDX-License-Identifier: Apache-2.0
-- Constants, prepended to each script. The scripts implement src/protocol/record_rules.hpp. Each touches only its
-- KEYS, which are all in one bucket.
-- Status: 0 PROCESSING, 1 SUCCESS, 2 FAIL, 3 REJECTED, 4 UNKNOWN, 5 MARKED.
local call, try, pack, unpack_from, sub, max = redis.call, redis.pcall, struct.pack, struct.unpack, string.sub, math.max
local greatest = 9007199253740991 -- Lua numbers are exact below 2^53; real timestamps are far smaller
local most_attempts = 4294967294
local grace = 86400000 -- a final row that clean-up missed expires this many ms after its retention

-- The head of a row (see row.hpp): its state, then the owner, request hash, member and sizes.
local format, state_layout, asker_layout = 1, '>BBI8I4I8I8I8I8', '>c16c33c64I4I4I4'
local head_layout, head_bytes = state_layout .. asker_layout, 171
