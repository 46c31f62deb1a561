-- Reads one row. KEYS: row. Codes: 1 found: the row, 0 not found, 7 damaged: reason.
local now = clock()
local text = try('GET', KEYS[1])
local fault = fault_of(text, 'it is not a string')
if fault then return damaged(now, fault) end
return text and { 1, now, text } or { 0, now }
