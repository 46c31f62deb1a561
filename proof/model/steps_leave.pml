// The end of step 5, and what is given back because nobody works on it.

// code: src/protocol/request_finish.cpp RequestMachine::gave_back
// code: src/protocol/record_rules.cpp may_finish
:: d_step { at[me] == GIVING_BACK -> finish(me, token[me], FAIL); at[me] = LEAVING }
// code: src/protocol/request_machine.cpp RequestMachine::leave
// code: drivers/locks/redis/lua/leave.lua
:: d_step { at[me] == LEAVING ->
    if
    :: lock == me && !(own(me) && row == MARKED) -> lock = NOBODY; cached = (keeps[me] -> told : cached)
    :: else -> skip
    fi;
    if
    :: stray[me] -> at[me] = LOOKING_BACK
    :: else -> rest()
    fi }
// code: src/protocol/request_finish.cpp RequestMachine::orphan
:: d_step { at[me] == LOOKING_BACK ->
    stray[me] = false;
    late[me] = false;  // its not-after has passed
    if
    :: owner == me && version != token[me] && (row == PROCESSING || row == UNKNOWN || row == MARKED) ->
        token[me] = version;
        at[me] = GIVING_BACK
    :: else -> rest()
    fi }
:: at[me] == DONE && !late[me] -> break
