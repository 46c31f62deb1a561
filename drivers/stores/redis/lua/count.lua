-- Rows of one bucket and status by their operation. KEYS the status' index, then rows. ARGV status.
-- 1: operation, rows, least version, and so on. A row that is gone (somebody's DEL) or of another status leaves the
-- index. Reads little of each, for there may be many.
local now = clock()
local groups, counted = {}, { 1, now }
for i = 2, #KEYS do
    local row, why = read(KEYS[i])
    if row and row.status == tonumber(ARGV[1]) then
        local operation = names_in(KEYS[i]) or ''
        local group = groups[operation] or { rows = 0, version = row.version }
        group.rows, group.version = group.rows + 1, math.min(group.version, row.version)
        groups[operation] = group
    elseif not why then
        call('ZREM', KEYS[1], member_of(KEYS[i]))
    end
end
for operation, group in pairs(groups) do
    for _, told in ipairs({ operation, group.rows, group.version }) do table.insert(counted, told) end
end
return counted
