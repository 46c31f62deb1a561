-- Finds missing privileges at start-up: runs every command that the other scripts use on a temporary key. KEYS: probe.
-- Returns 1 if all succeed, or else the failed command and its error.
local time = redis.pcall('TIME')
if time.err then return { 'TIME', time.err } end
local now = written(clock())
for _, command in ipairs({
    { 'DEL', KEYS[1] }, -- removes what a refused probe left, and lets the rest run when memory is full
    { 'GET', KEYS[1] }, { 'EXISTS', KEYS[1] }, { 'SET', KEYS[1], now, 'PX', '60000' }, { 'MSET', KEYS[1], now },
    { 'MGET', KEYS[1] },
    { 'GETRANGE', KEYS[1], '0', '1' }, { 'SETRANGE', KEYS[1], '0', now }, { 'PEXPIREAT', KEYS[1], written(clock() + 60000) },
    { 'DEL', KEYS[1] }, { 'ZADD', KEYS[1], now, 'member' }, { 'ZCARD', KEYS[1] },
    { 'ZRANGEBYSCORE', KEYS[1], '-inf', now, 'LIMIT', '0', '1' }, { 'ZREM', KEYS[1], 'member' },
}) do
    local reply = redis.pcall(unpack(command))
    if type(reply) == 'table' and reply.err then return { command[1], reply.err } end
end
return 1
