-- KEYS row, leases, expiries, unknowns. ARGV version. 1: it was there, and is gone. 7 damaged: why.
local now = clock()
local row, why = read(KEYS[1])
if why then return damaged(now, why) end
if not row or written(row.version) ~= ARGV[1] then return { 0, now } end
for i = 2, 4 do index('ZREM', KEYS[i], row.member) end
call('DEL', KEYS[1])
return { 1, now }
