-- Begins a batch of requests. KEYS: leases, expiries, floor, unknowns, then the rows.
-- ARGV for each row: the packed parameters (times in ms), and the new row without its state.
-- Returns an answer for each row, then the default answer; a plain 0 stands for the default.
-- An answer is a code, `now`, and these fields:
-- 0 acquired: version, attempts, took over, counts as new. 1 in progress: version, attempts, owner, remaining lease.
-- 2 mismatch: version, attempts. 3 finished, 4 unknown, 5 other scheme: the row. 6 late. 7 damaged: reason. 8 resend.
-- `all_new` comes from begin_one.lua.
local leases, expiries, floor_key, unknowns = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local now, micros = clock()

-- The floor is the highest version ever issued in this bucket. It keeps fencing tokens growing when rows are deleted
-- or the clock steps back.
local floor, no_floor = try('GET', floor_key) or '0', nil
if type(floor) ~= 'string' or not string.find(floor, '^%d+$') then
    local unreadable = 'the version floor of its bucket can\'t be read'
    floor, no_floor = 0, fault_of(floor, unreadable) or unreadable
end
local least = max(micros, floor + 1)

-- Returns the answer if the key cannot be acquired. Otherwise returns nil, and 1 for a take-over or 0 after FAIL.
local lapsing = {}
local function refusal(i, row, hash, unknown_retention, take_over_lease, take_over_unknown, may_lapse)
    local key = KEYS[4 + i]
    if string.byte(row.hash) ~= string.byte(hash) then return with_row(5, now, key) end
    if row.hash ~= hash then return { 2, now, row.version, row.attempts } end
    if row.status == 2 then return nil, 0 end
    if row.status == 0 then
        local over = lease_end(row) <= now
        if over and take_over_lease == 1 then return nil, 1 end
        if over and may_lapse == 1 then add(lapsing, i) end
        return { 1, now, row.version, row.attempts, row.owner, max(row.lease - now, 0) }
    end
    if row.status ~= 4 then return with_row(3, now, key) end
    if take_over_unknown == 1 or (unknown_retention > 0 and row.expire + unknown_retention <= now) then return nil, 1 end
    note_unknown(unknowns, row) -- restore the index entry in case it was lost
    return with_row(4, now, key)
end

local answers, taken, rows, highest = {}, {}, {}, least
local leased, marked, unleased, unmarked, settled, ends = {}, {}, {}, {}, {}, {}

local function decide(i)
    local key, asker = KEYS[4 + i], ARGV[2 * i]
    local status, lease, retention, unknown_retention, not_after, take_over_lease, take_over_unknown, may_lapse =
        unpack_from('>BI8I8I8i8BBB', ARGV[2 * i - 1])
    if not_after ~= 0 and now > not_after then return { 6, now } end
    local row, why
    if not all_new then row, why = read(key) end
    if why then return damaged(now, why) end
    local answer, version, attempts, create = 0, least, 1, now
    if row then
        local took_over, new = 0, is_final(row.status) and row.expire <= now
        if not new then
            local _, hash = unpack_from(asker_layout, asker)
            answer, took_over = refusal(i, row, hash, unknown_retention, take_over_lease, take_over_unknown, may_lapse)
            if answer then return answer end
            attempts, create = row.attempts + 1, row.create
        end
        version = max(least, row.version + 1)
        answer = { 0, now, version, attempts, took_over, new and 1 or 0 }
    end
    if no_floor then return damaged(now, no_floor) end
    if version > greatest or attempts > most_attempts then return damaged(now, 'its version or attempt count is at the maximum') end
    lease = status == 5 and 0 or now + lease
    local member, expire = member_of(key), max(now + retention, lease)
    if status == 5 then
        add(marked, written(expire), member)
        add(ends, key, written(expire + grace))
    else
        add(leased, written(lease), member)
    end
    if row then
        add(status == 5 and unleased or unmarked, member)
        if row.status == 4 then add(settled, member) end
        highest = max(highest, version)
    end
    add(rows, key, pack(state_layout, format, status, version, attempts, lease, expire, now, create) .. asker)
    add(taken, i)
    return answer
end

-- Only begins may fail on full memory. Redis checks only until the first write, so that write is one that it refuses.
local function write()
    local fault = index('ZCARD', leases) or index('ZCARD', expiries)
        or index_all('ZADD', leases, leased) or index_all('ZADD', expiries, marked)
        or index_all('ZREM', leases, unleased) or index_all('ZREM', expiries, unmarked)
    if fault then return fault end
    call('SET', floor_key, written(highest))
    call('MSET', unpack(rows))
    for at = 1, #ends, 2 do call('PEXPIREAT', ends[at], ends[at + 1]) end
    index_all('ZREM', unknowns, settled)
end

for i = 1, #KEYS - 4 do answers[i] = decide(i) end
local fault = taken[1] and write()
-- With full memory, the other rows still get their answers, such as replays. Any other server error fails the batch.
if type(fault) == 'table' and not string.find(fault.err, 'OOM command not allowed') then return fault end
if fault then
    for _, i in ipairs(taken) do answers[i] = damaged(now, fault) end
end
for _, i in ipairs(lapsing) do
    local key = KEYS[4 + i]
    fault = lapse(key, leases, unknowns, (read(key)), now)
    answers[i] = fault and damaged(now, fault) or with_row(4, now, key)
end
add(answers, { 0, now, least, 1, 0, 0 })
return answers
