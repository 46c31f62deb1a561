-- Returns the members of an index that are due. KEYS: index. ARGV: offset, limit.
return redis.call('ZRANGEBYSCORE', KEYS[1], '-inf', written(clock()), 'LIMIT', ARGV[1], ARGV[2])
