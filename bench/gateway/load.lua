-- SPDX-License-Identifier: Apache-2.0
-- For wrk. Arguments: a file with one request, in which `############` stands for the key's number; how many
-- different keys to send; and a file of eight bytes, in which the script counts its requests.
local ffi = require("ffi")
ffi.cdef [[
int open(const char* path, int flags, ...);
double* mmap(void* address, size_t length, int protection, int flags, int descriptor, long offset);
]]
local O_RDWR, PROT_READ_WRITE, MAP_SHARED = 2, 3, 1

local before, after, keys, sent

function init(arguments)
  local file = assert(io.open(arguments[1], "rb"))
  before, after = file:read("*a"):match("^(.-)############(.*)$")
  file:close()
  keys = tonumber(arguments[2])
  -- Shared memory lets the benchmark read the count while wrk is stopped, and costs no system call for a request.
  sent = ffi.C.mmap(nil, 8, PROT_READ_WRITE, MAP_SHARED, ffi.C.open(arguments[3], O_RDWR), 0)
  assert(ffi.cast("intptr_t", sent) ~= -1, "cannot map " .. arguments[3])
end

function request()
  sent[0] = sent[0] + 1
  return before .. string.format("%012d", sent[0] % keys) .. after
end

function done(summary)
  local errors = summary.errors
  print(string.format('{"responses": %d, "error_statuses": %d, "socket_errors": %d}', summary.requests, errors.status,
    errors.connect + errors.read + errors.write + errors.timeout))
end
