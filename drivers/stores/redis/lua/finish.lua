-- Finishes a batch of attempts. KEYS: leases, expiries, unknowns, then the rows.
-- ARGV for each row: the packed parameters (times in ms), and the new outcome_ref, if any, joined with the response.
-- Returns an answer for each row, then the default answer; a plain 0 stands for the default.
-- Codes: 1 applied. 0 not applied: the row, if it exists. 7 damaged: reason. 8 resend.
-- `texts` comes from finish_one.lua.
local leases, expiries, unknowns = KEYS[1], KEYS[2], KEYS[3]
local now = clock()
local spoilt = index('ZCARD', leases) or index('ZCARD', expiries)
local answers, rows, ends = {}, {}, {}
local unleased, unexpired, leased, expiring, unknown, settled = {}, {}, {}, {}, {}, {}

local function decide(i)
    local key, text = KEYS[3 + i], texts[i]
    if not text then return call('EXISTS', key) == 0 and { 0, now } or damaged(now, 'it is not a string') end
    local row, why = head_of(text, key)
    if why then return damaged(now, why) end
    local kept = head_bytes + row.request
    if #text ~= kept + row.outcome_ref + row.response then return damaged(now, 'its length does not match its header') end
    local version, owner, new_owner, status, retention, outcome_ref, from_processing, from_unknown, from_marked =
        unpack_from('>I8c16c16BI8I4BBB', ARGV[2 * i - 1])
    local was = row.status
    local from = was == 0 and from_processing or was == 4 and from_unknown or was == 5 and from_marked
    if row.version ~= version or row.owner ~= owner or from ~= 1 then return with_row(0, now, key) end
    if spoilt then return damaged(now, spoilt) end
    row.status, row.owner, row.update = status, new_owner, now
    if status ~= 0 then row.lease = now end
    row.expire = max(now + retention, row.lease)
    if outcome_ref > 0 then row.outcome_ref = outcome_ref else kept = kept + row.outcome_ref end
    row.response = #ARGV[2 * i] - outcome_ref
    add(unleased, row.member)
    if is_final(status) then
        add(expiring, written(row.expire), row.member)
        ends[i] = row.expire + grace
    else
        add(unexpired, row.member)
        if status == 0 then add(leased, written(lease_end(row)), row.member) end
        if status == 4 then add(unknown, written(row.version), row.member) end
    end
    if was == 4 then add(settled, row.member) end
    rows[i] = packed(row) .. sub(text, head_bytes + 1, kept) .. ARGV[2 * i]
    return 0
end

for i = 1, #texts do answers[i] = decide(i) end
-- The first write is a removal, so that Redis stores the results even when its memory is full.
local fault = index_all('ZREM', leases, unleased) or index_all('ZREM', expiries, unexpired)
    or index_all('ZADD', leases, leased) or index_all('ZADD', expiries, expiring)
if fault then return fault end
for i = 1, #texts do
    if ends[i] then
        call('SET', KEYS[3 + i], rows[i], 'PX', written(ends[i] - now)) -- PXAT needs Redis 6.2
    elseif rows[i] then
        call('SET', KEYS[3 + i], rows[i])
    end
end
index_all('ZREM', unknowns, settled)
index_all('ZADD', unknowns, unknown)
add(answers, { 1, now })
return answers
