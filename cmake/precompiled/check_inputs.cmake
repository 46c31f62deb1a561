# Runs before each build, and records what a precompiled header is made of: the compiler, and every header that it reads.
# A build tool notices only a file that is newer than its output, but an upgraded file has the time of its package.
#
#   cmake -DCOMPILE=<compiler;flags> -DHEADER=<source> -DSUM=<file> -DSTAMP=<file> -P check_inputs.cmake
#
# SUM is a hash of the contents, for ccache. STAMP also has the paths and times, because clang refuses a precompiled
# header if one of them differs. Each is written only if it changes.
cmake_minimum_required(VERSION 4.4)

list(GET COMPILE 0 compiler)
execute_process(COMMAND ${COMPILE} --version OUTPUT_VARIABLE contents COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${COMPILE} -w -M -MT "" -x c++ "${HEADER}" OUTPUT_VARIABLE rule COMMAND_ERROR_IS_FATAL ANY)
string(REGEX REPLACE "^ *:|\\\\\n" " " rule "${rule}")
string(REGEX REPLACE "(['\"])" "\\\\\\1" rule "${rule}")
separate_arguments(headers UNIX_COMMAND "${rule}")

set(times "")
foreach(input IN LISTS compiler headers)
    file(SHA1 "${input}" hash)
    file(TIMESTAMP "${input}" time "%s" UTC)
    string(APPEND contents "${hash}\n")
    string(APPEND times "${time} ${input}\n")
endforeach()
string(SHA1 sum "${contents}")
file(CONFIGURE OUTPUT "${SUM}" CONTENT "@sum@\n" @ONLY)
file(CONFIGURE OUTPUT "${STAMP}" CONTENT "@sum@\n@times@" @ONLY)
