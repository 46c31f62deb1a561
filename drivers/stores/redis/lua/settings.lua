-- Returns the lines of INFO that say whether this server keeps its keys. KEYS: any key of the bucket, to select the server.
local info, lines = redis.call('INFO', 'memory') .. redis.call('INFO', 'persistence'), ''
for _, name in ipairs({ 'maxmemory', 'maxmemory_policy', 'aof_enabled' }) do
    lines = lines .. (string.match(info, '\n' .. name .. ':[^\r\n]*') or '')
end
return lines
