-- A shortcut of begin.lua for one new key. It precedes common.lua, because Lua creates those functions anew in each run.
-- In every other case it changes nothing, and begin.lua decides.
local all_new = call('EXISTS', unpack(KEYS, 5)) == 0
if all_new and #KEYS == 5 then
    local status, lease, retention, _, not_after = unpack_from('>BI8I8I8i8', ARGV[1])
    local time, floor = call('TIME'), try('GET', KEYS[3])
    local micros = time[1] * 1000000 + time[2]
    local now, version = math.floor(micros / 1000), string.format('%d', micros)
    local in_time = not_after == 0 or now <= not_after
    local above_floor = type(floor) == 'string' and string.find(floor, '^%d+$') and floor + 1 <= micros
    if status == 0 and in_time and above_floor and micros <= greatest and type(try('ZCARD', KEYS[2])) == 'number'
        and type(try('ZADD', KEYS[1], string.format('%d', now + lease), sub(KEYS[5], -64))) == 'number' then
        local state = pack(state_layout, format, 0, micros, 1, now + lease, now + max(retention, lease), now, now)
        call('MSET', KEYS[3], version, KEYS[5], state .. ARGV[2])
        return { 0, { 0, now, micros, 1, 0, 0 } }
    end
end
