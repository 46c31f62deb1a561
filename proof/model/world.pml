// Time, upkeep, and the faults that strike a store or a gate.

active proctype world() {
end:
    do
    // time: a lease that nobody renews ends
    // code: src/protocol/record_rules.cpp lease_over
    :: d_step { row == PROCESSING && !over && !held && !renewed(owner) -> over = true }
    // fault: the owner is paused, or cut off from the store, for longer than its lease
    // code: src/protocol/lease_schedule.cpp LeaseSchedule::collect_ended
    :: d_step { row == PROCESSING && !over && renewed(owner) && faults -> faults--; over = true }
    // code: src/protocol/record_rules.cpp may_recover
    // code: drivers/stores/postgres/statements.cpp "recover"
    :: d_step { row == PROCESSING && over && !held -> write(RECOVERED) }
#ifndef WRONG_LOCK
    // time: a lock whose owner is gone ends by its time limit
    // code: drivers/locks/redis/lua/enter.lua
    :: d_step { lock == STRANGER -> lock = NOBODY }
#endif
    // fault: the gate forgets everything: a restart, a failover, a lock that ended early
    :: d_step { (lock || cached) && faults -> faults--; lock = NOBODY; cached = 0 }
    // fault: the delayed begin of a killed process arrives
    // code: src/protocol/record_rules.cpp late
    :: d_step { late[STRANGER] -> late[STRANGER] = false; begin(STRANGER) }
#ifdef TRANSACTIONS
    // time: the server ends the transaction of a lost client; what had reached it counts
    // code: drivers/common/sql/atomic_attempt.cpp AtomicAttempt::finish
    :: d_step { held == STRANGER -> held = NOBODY; assert(!denied); commit() }
    // time: or nothing of it
    // code: drivers/stores/postgres/atomic.cpp roll_back
    :: d_step { held == STRANGER -> held = NOBODY; denied = false }
#endif
    od
}
