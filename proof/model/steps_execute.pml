// Step 4 with an effect that is elsewhere.

// code: src/runtime/call/handler_actions.cpp came_too_late
// code: src/protocol/request_begin.cpp RequestMachine::acquired
:: d_step { at[me] == QUEUED -> at[me] = (lease_lives(me) -> STARTED : GIVING_BACK) }
// code: src/runtime/call/handler_actions.cpp Call::call_handler
:: d_step { at[me] == STARTED -> effect(); ends[me] = SUCCESS; at[me] = FINISHING }
// fault: the handler says that surely nothing happened
// code: src/runtime/attempt/classify_exception.cpp classify
:: d_step { at[me] == STARTED && faults -> faults--; ends[me] = FAIL; at[me] = FINISHING }
// fault: it doesn't know, and something did
// code: src/runtime/attempt/classify_exception.cpp classify
:: d_step { at[me] == STARTED && faults -> faults--; effect(); ends[me] = UNKNOWN; at[me] = FINISHING }
