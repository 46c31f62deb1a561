-- Functions that the scripts share. They follow layout.lua.
local function clock()
    local time = call('TIME')
    local micros = time[1] * 1000000 + time[2]
    return math.floor(micros / 1000), micros
end

local last_number, last_digits -- cached, because the rows of a batch have the same times
local function written(number)
    if number ~= last_number then last_number, last_digits = number, string.format('%d', number) end
    return last_digits
end

local function member_of(key) return sub(key, -64) end

local function damaged(now, why)
    if type(why) == 'table' then return why end -- the server's own error
    return { 7, now, why }
end

-- Returns `wrong` if the key holds a value of another type, the reply itself for any other error (a replica, full
-- memory, a missing privilege), and nil if the reply is not an error.
local function fault_of(reply, wrong)
    if type(reply) ~= 'table' or not reply.err then return nil end
    return string.find(reply.err, '^WRONGTYPE') and wrong or reply
end

-- Parses a row's head, or returns nil and a reason if it is invalid. The next call overwrites the returned table,
-- because a new table for each row would cost more than the row's commands.
local head = {}
local function head_of(text, key)
    if #text < head_bytes then return nil, 'it is truncated' end
    local row, found = head, nil
    found, row.status, row.version, row.attempts, row.lease, row.expire, row.update, row.create, row.owner, row.hash,
        row.member, row.request, row.outcome_ref, row.response = unpack_from(head_layout, text)
    if found ~= format then return nil, 'unknown format' end
    if row.member ~= member_of(key) then return nil, 'it belongs to another key' end
    if row.status > 5 then return nil, 'unknown status' end
    if row.version < 1 or row.version > greatest then return nil, 'invalid version' end
    if row.attempts < 1 or row.attempts > most_attempts then return nil, 'invalid number of attempts' end
    if max(row.lease, row.expire, row.update, row.create) > greatest then return nil, 'invalid time' end
    return row
end

local function packed(row)
    return pack(head_layout, format, row.status, row.version, row.attempts, row.lease, row.expire, row.update,
        row.create, row.owner, row.hash, row.member, row.request, row.outcome_ref, row.response)
end

-- Reads only the head, so that the timing of a mismatch does not reveal the response size. Returns nil without a row.
local function read(key)
    local text = try('GETRANGE', key, '0', written(head_bytes - 1))
    if type(text) ~= 'string' then return nil, fault_of(text, 'it is not a string') end
    if text == '' and call('EXISTS', key) == 0 then return nil end
    return head_of(text, key)
end

-- Returns the operation and instance, which follow the head, or nothing if they cannot be read.
local function names_in(key)
    local text = call('GETRANGE', key, written(head_bytes), written(head_bytes + 2047))
    local whole, operation, instance = pcall(unpack_from, '>I4c0I4c0', text)
    if whole then return operation, instance end
end

-- Returns an answer that contains the whole row, or code 8 (resend) once the reply has reached its size limit.
local room = 1048576
local function with_row(code, now, key)
    if room <= 0 then return { 8, now } end
    local text = call('GET', key)
    room = room - #text
    return { code, now, text }
end

local function is_final(status) return status ~= 0 and status ~= 4 end

-- A row without a lease is held until its retention ends.
local function lease_end(row)
    if row.lease > 0 then return row.lease end
    if row.expire > 0 then return row.expire end
    return greatest
end

local function add(list, first, second)
    local size = #list
    list[size + 1], list[size + 2] = first, second
end

-- Write the index first and the row last, because a row in no index would never be recovered. With full memory, Redis
-- refuses a script only until its first write, and never refuses ZREM. If this returns an error, nothing changed.
local function index(command, key, ...)
    return fault_of(try(command, key, ...), 'an index of its bucket is not a sorted set')
end
local function index_all(command, key, list) return list[1] and index(command, key, unpack(list)) end

-- `unknowns` lists UNKNOWN rows by start of attempt. It serves only metrics and lists, so its errors are ignored.
local function note_unknown(unknowns, row) index('ZADD', unknowns, written(row.version), row.member) end

local function lapse(key, leases, unknowns, row, now)
    local fault = index('ZREM', leases, row.member)
    if fault then return fault end
    row.status, row.update = 4, now
    call('SETRANGE', key, '0', packed(row))
    note_unknown(unknowns, row)
end
