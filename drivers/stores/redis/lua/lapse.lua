-- Moves one row with an expired lease to UNKNOWN.
-- KEYS: row, leases, unknowns. ARGV: minimum age, instance (empty: any), horizon.
-- Codes: 1 moved: the row, 2 missing or not PROCESSING (removed from the index), 0 unchanged, 7 damaged: reason.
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
