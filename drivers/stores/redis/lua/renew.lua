-- Renews one lease. KEYS: row, leases. ARGV: version, owner, lease, ask.
-- Codes: 1 renewed, 0 lost, 7 damaged: reason.
local now = clock()
local row, why = read(KEYS[1])
if why then return damaged(now, why) end
if not row or written(row.version) ~= ARGV[1] or row.owner ~= ARGV[2] then return { 0, now } end
local ask = ARGV[4] == '1'
if ask and (row.status ~= 4 or row.lease > now) or not ask and row.status ~= 0 then return { 0, now } end
row.lease, row.update = now + ARGV[3], now
row.expire = max(row.expire, row.lease)
local fault = index('ZREM', KEYS[2], row.member) or (not ask and index('ZADD', KEYS[2], written(row.lease), row.member))
if fault then return damaged(now, fault) end
call('SETRANGE', KEYS[1], '0', packed(row))
return { 1, now }
