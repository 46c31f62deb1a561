-- Recovery of one row. KEYS row, leases, unknowns. ARGV least age, instance (empty: anybody's), horizon.
-- 1: the row after the move. 2: it was none to recover and left the index. 0: it stays. 7 damaged: why.
local now = clock()
local row, why = read(KEYS[1])
if why then return damaged(now, why) end
if not row or row.status ~= 0 then
    local fault = index('ZREM', KEYS[2], member_of(KEYS[1]))
    return fault and damaged(now, fault) or { 2, now }
end
local over = lease_end(row) <= math.min(now, tonumber(ARGV[3]))
if not over or row.update + ARGV[1] > now or (ARGV[2] ~= '' and select(2, names_in(KEYS[1])) ~= ARGV[2]) then
    return { 0, now }
end
local fault = lapse(KEYS[1], KEYS[2], KEYS[3], row, now)
return fault and damaged(now, fault) or with_row(1, now, KEYS[1])
