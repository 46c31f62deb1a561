// Step 3, in a commit of its own.

// code: src/protocol/request_begin.cpp RequestMachine::begun
// code: src/protocol/record_rules.cpp judge_begin
// code: drivers/stores/postgres/statements.cpp "insert_new"
:: d_step { at[me] == BEGINNING ->
    begin(me);
    if
    :: applied || owner == me && (row == MARKED || row == PROCESSING && !over && !held) ->
        token[me] = version;
        at[me] = QUEUED
    :: !applied && owner == me && (row == UNKNOWN || row == PROCESSING) -> token[me] = version; at[me] = GIVING_BACK
    :: !applied && row == SUCCESS -> answer_result(result)
    :: !applied && row != SUCCESS && owner != me && decided -> answer()
    :: else -> at[me] = LEAVING
    fi }
// fault: the begin is carried out, its reply is lost
// code: src/protocol/request_begin.cpp RequestMachine::begin_failed
:: d_step { at[me] == BEGINNING && faults ->
    faults--;
    begin(me);
    stray[me] = true;
    at[me] = (resent[me] -> LEAVING : READING_BACK) }
// fault: the begin is lost, or hangs
// code: src/protocol/request_begin.cpp RequestMachine::begin_failed
:: d_step { at[me] == BEGINNING && faults ->
    faults--;
    stray[me] = true;
    late[me] = true;
    at[me] = (resent[me] -> LEAVING : READING_BACK) }
// fault: and arrives after all, before its not-after
// code: src/protocol/record_rules.cpp late
:: d_step { late[me] -> late[me] = false; begin(me) }
// code: src/protocol/request_begin.cpp RequestMachine::read_back
:: d_step { at[me] == READING_BACK ->
    if
    :: owner == me && (row == MARKED || row == PROCESSING && !over) -> token[me] = version; at[me] = QUEUED
    :: owner == me && (row == UNKNOWN || row == PROCESSING && over) -> token[me] = version; at[me] = GIVING_BACK
    :: else -> resent[me] = true; at[me] = BEGINNING
    fi }
