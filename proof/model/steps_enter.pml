// Step 2, and what clients do.

// Who comes first is called 1, and comes to the first instance: other names would be the same thing again.

// client: comes
:: d_step { at[me] == AWAY && (me == 1 || at[me - 1] != AWAY) -> at[me] = ENTERING }
// client: comes, to the other instance
:: d_step { at[me] == AWAY && me > 1 && at[me - 1] != AWAY -> second[me] = true; at[me] = ENTERING }
// client: asks again, once the time is over that it was told, or something has changed
:: d_step { at[me] == WAITING && (decided || !lock && !held && !(row == PROCESSING && !over)) -> at[me] = ENTERING }
// code: src/protocol/request_begin.cpp RequestMachine::entered
// code: drivers/locks/redis/lua/enter.lua
:: d_step { at[me] == ENTERING ->
    if
    :: cached -> answer_result(cached)
    :: !cached && !lock -> lock = me; at[me] = BEGINNING
    :: else -> at[me] = HELD_OFF
    fi }
// fault: the gate is away
// code: src/protocol/request_begin.cpp RequestMachine::entered
:: d_step { at[me] == ENTERING && faults -> faults--; at[me] = BEGINNING }
// code: src/protocol/request_begin.cpp RequestMachine::held
:: d_step { at[me] == HELD_OFF ->
    if
    :: row == SUCCESS -> answer_result(result)
    :: row != SUCCESS && decided -> answer()
    :: else -> at[me] = LEAVING
    fi }
// fault: the instance is killed with all that it was doing
:: d_step { active(me) && faults -> faults--; kill(second[me]) }
