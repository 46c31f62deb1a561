-- SPDX-License-Identifier: Apache-2.0
-- Releases a version 1 lock if it has our mark. KEYS: its name. ARGV: our mark, [ms to keep a "done" marker instead].
if redis.pcall('GET', KEYS[1]) ~= ARGV[1] then return 0 end
if ARGV[2] then
    redis.call('SET', KEYS[1], 'nebis:done', 'PX', ARGV[2])
else
    redis.call('DEL', KEYS[1])
end
return 1
