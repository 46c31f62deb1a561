-- Deletes one row. KEYS: row, leases, expiries, unknowns. ARGV: version.
-- Codes: 1 deleted, 0 no row with that version, 7 damaged: reason.
local now = clock()
local row, why = read(KEYS[1])
if why then return damaged(now, why) end
if not row or written(row.version) ~= ARGV[1] then return { 0, now } end
for i = 2, 4 do index('ZREM', KEYS[i], row.member) end
call('DEL', KEYS[1])
return { 1, now }
