-- Deletes one expired final row. KEYS: row, expiries.
-- Codes: 1 deleted, 2 missing or not final (only the index entry is removed), 0 not yet expired, 7 damaged: reason.
local now = clock()
local row, why = read(KEYS[1])
if why then return damaged(now, why) end
if row and is_final(row.status) and row.expire > now then return { 0, now } end
local fault = index('ZREM', KEYS[2], member_of(KEYS[1]))
if fault then return damaged(now, fault) end
if not row or not is_final(row.status) then return { 2, now } end
call('DEL', KEYS[1])
return { 1, now }
