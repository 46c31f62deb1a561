-- A shortcut of finish.lua, like begin_one.lua: the owner of one intact PROCESSING row makes it final.
local texts = call('MGET', unpack(KEYS, 4))
if #texts == 1 and texts[1] and #texts[1] >= head_bytes then
    local key, text, result = KEYS[4], texts[1], ARGV[2]
    local found, was, version, attempts, lease, expire, update, create, owner, hash, member, request, old_ref, old_response =
        unpack_from(head_layout, text)
    local own_version, own_id, new_owner, status, retention, outcome_ref, from_processing =
        unpack_from('>I8c16c16BI8I4B', ARGV[1])
    local intact = found == format and member == sub(key, -64) and #text == head_bytes + request
        and old_ref + old_response == 0 and version >= 1 and attempts >= 1 and attempts <= most_attempts
        and max(version, lease, expire, update, create) <= greatest
    local owned = version == own_version and owner == own_id
    if intact and owned and was == 0 and from_processing == 1 and status ~= 0 and status ~= 4 then
        local time = call('TIME')
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        -- With full memory this write fails, and finish.lua stores the result.
        if type(try('ZADD', KEYS[2], string.format('%d', now + retention), member)) == 'number' then
            if type(try('ZREM', KEYS[1], member)) == 'number' then
                local head = pack(head_layout, format, status, version, attempts, now, now + retention, now, create,
                    new_owner, hash, member, request, outcome_ref, #result - outcome_ref)
                call('SET', key, head .. sub(text, head_bytes + 1) .. result, 'PX', string.format('%d', retention + grace))
                return { 0, { 1, now } }
            end
            try('ZREM', KEYS[2], member)
        end
    end
end
