// Step 5: the end is recorded, by whoever still owns the row.

// fault: the finish is carried out, its reply is lost; it is sent again
// code: src/protocol/request_finish.cpp RequestMachine::finish_ended
:: d_step { at[me] == FINISHING && faults -> faults--; finish(me, token[me], ends[me]) }
// code: src/protocol/request_finish.cpp RequestMachine::finish_ended
// code: src/protocol/record_rules.cpp may_finish
// code: drivers/stores/postgres/statements.cpp "finish"
:: d_step { at[me] == FINISHING ->
    finish(me, token[me], ends[me]);
    if
    :: (applied || own(me) && row == ends[me]) && ends[me] == SUCCESS -> answer_result(token[me])
    :: (applied || own(me) && row == ends[me]) && ends[me] != SUCCESS -> answer()
    :: else -> at[me] = LEAVING  // fenced off
    fi }
