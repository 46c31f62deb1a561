-- What a bucket holds that hasn't ended, and how late clean-up is. KEYS leases, unknowns, expiries. ARGV how many members
-- of each at most. 1: PROCESSING members, UNKNOWN ones, ms since the oldest final row could have gone.
local now = clock()
local function oldest(key) return redis.call('ZRANGEBYSCORE', key, '-inf', '+inf', 'LIMIT', '0', ARGV[1]) end
local over = redis.call('ZRANGEBYSCORE', KEYS[3], '-inf', written(now), 'WITHSCORES', 'LIMIT', '0', '1')
return { 1, now, oldest(KEYS[1]), oldest(KEYS[2]), over[2] and now - tonumber(over[2]) or 0 }
