-- Counts the rows of one bucket and status by operation. KEYS: the status's index, then the rows. ARGV: status.
-- Code 1, then for each operation: its name, number of rows and lowest version. A row that was deleted or has another
-- status is removed from the index. Only the start of each row is read, because there may be many.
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
