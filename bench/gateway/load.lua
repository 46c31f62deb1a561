-- SPDX-License-Identifier: Apache-2.0
-- For wrk. Arguments: a file with one request, in which `############` stands for the key's number; the number of
-- requests in a turn; and how many turns in a row send the same keys. wrk stops itself after each turn.
local ffi = require("ffi")
ffi.cdef "int raise(int signal);"
local SIGSTOP = 19

local before, after, turn_requests, repeats
-- wrk builds request 0 only to check it, so the benchmark sends that one itself.
local index = -1

function init(arguments)
  local file = assert(io.open(arguments[1], "rb"))
  before, after = file:read("*a"):match("^(.-)############(.*)$")
  file:close()
  turn_requests, repeats = tonumber(arguments[2]), tonumber(arguments[3])
end

function request()
  index = index + 1
  if index > 0 and index % turn_requests == 0 then
    ffi.C.raise(SIGSTOP)
  end
  local first_key = math.floor(index / (turn_requests * repeats)) * turn_requests
  return before .. string.format("%012d", first_key + index % turn_requests) .. after
end

function done(summary)
  local errors = summary.errors
  print(string.format('{"responses": %d, "error_statuses": %d, "socket_errors": %d}', summary.requests, errors.status,
    errors.connect + errors.read + errors.write + errors.timeout))
end
