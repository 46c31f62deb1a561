-- Lists a bucket's unfinished rows and the clean-up lag. KEYS: leases, unknowns, expiries. ARGV: limit for each list.
-- Code 1: the PROCESSING members, the UNKNOWN members, and the ms since the oldest final row expired.
local now = clock()
local function oldest(key) return redis.call('ZRANGEBYSCORE', key, '-inf', '+inf', 'LIMIT', '0', ARGV[1]) end
local over = redis.call('ZRANGEBYSCORE', KEYS[3], '-inf', written(now), 'WITHSCORES', 'LIMIT', '0', '1')
return { 1, now, oldest(KEYS[1]), oldest(KEYS[2]), over[2] and now - tonumber(over[2]) or 0 }
