// Batches: two instances, each with a request for each of two keys, and each with one transaction at a time for all that is
// to be begun or finished. Beside them a transaction of `atomic` holds the first key's row, for as long as it likes.

#ifndef FAULTS
#define FAULTS 2
#endif

#define KEYS 2
#define NOBODY 0
#define BODY 3      // the `atomic` transaction
#define STRANGER 4  // one whose process was killed
#define all_of(me) (2 * (me) - 2)  // where an instance's requests begin

#ifdef WRONG_ORDER  // the second instance goes through its batch backwards
#define key_at(me, place) ((me) == 1 -> (place) : KEYS - 1 - (place))
#else
#define key_at(me, place) (place)
#endif
#ifdef WAITS  // a row that is locked is waited for
#define passes_by false
#else
#define passes_by true
#endif

mtype:status = { NONE, PROCESSING, SUCCESS, UNKNOWN };
mtype:step = { ASKING, QUEUED, RAN, DONE };

mtype:status row[KEYS] = NONE;
byte owner[KEYS];
byte held[KEYS];
byte effects[KEYS];
mtype:step at[2 * KEYS] = ASKING;
byte place[3] = KEYS + 1;  // how far the transaction of each instance is; KEYS: through; KEYS + 1: none
byte faults = FAULTS;

#ifdef BODY_STAYS  // it never ends: the other key's requests must not wait for it
ltl answered { <> (at[1] == DONE && at[3] == DONE) }
#else
ltl answered { <> (at[0] == DONE && at[1] == DONE && at[2] == DONE && at[3] == DONE) }
#endif

#define wanted(me, key) \
    (at[all_of(me) + key] == RAN || at[all_of(me) + key] == ASKING && !(row[key] == PROCESSING && owner[key] != me))
#define ready(me, key) (wanted(me, key) && (!held[key] || !passes_by))

// What one request of the batch gets when its row is locked. Sent again after a lost reply, it finds itself by its owner.
inline serve(key) {
    if
    :: at[all_of(me) + key] == ASKING && row[key] == NONE -> row[key] = PROCESSING; owner[key] = me
    :: at[all_of(me) + key] == RAN && row[key] != SUCCESS && owner[key] == me -> row[key] = SUCCESS
    :: else -> skip
    fi
}

inline hear(key) {
    if
    :: row[key] == SUCCESS || row[key] == UNKNOWN -> at[all_of(me) + key] = DONE
    :: at[all_of(me) + key] == ASKING && row[key] == PROCESSING && owner[key] == me -> at[all_of(me) + key] = QUEUED
    :: else -> skip
    fi
}

inline run_handler(key) {
    effects[key]++;
    assert(effects[key] == 1);  // I1: no double effect
    at[all_of(me) + key] = RAN
}

inline leave_behind(key) {
    if :: held[key] == me -> held[key] = STRANGER :: else -> skip fi;
    if :: owner[key] == me && row[key] == PROCESSING -> owner[key] = STRANGER :: else -> skip fi;
    if :: at[all_of(me) + key] != DONE -> at[all_of(me) + key] = ASKING :: else -> skip fi
}

proctype instance(byte me) {
    do
    // code: src/runtime/backend/batch_queue.cpp arrange
    :: d_step { place[me] > KEYS && (ready(me, 0) || ready(me, 1)) -> place[me] = 0 }
    // code: drivers/stores/postgres/statements.cpp "insert_new"
    // code: drivers/stores/postgres/statements.cpp "lock"
    :: d_step { place[me] < KEYS && (!wanted(me, key_at(me, place[me])) || held[key_at(me, place[me])] && passes_by) ->
        place[me]++ }
    // code: drivers/stores/postgres/statements.cpp "insert_new"
    // code: drivers/stores/postgres/statements.cpp "lock"
    :: d_step { place[me] < KEYS && wanted(me, key_at(me, place[me])) && !held[key_at(me, place[me])] ->
        held[key_at(me, place[me])] = me;
        place[me]++ }
    // code: drivers/stores/postgres/session.cpp Session::write_batch
    // code: src/runtime/backend/store_client.cpp StoreClient::send
    :: d_step { place[me] == KEYS ->
        if :: held[0] == me -> serve(0); hear(0); held[0] = NOBODY :: else -> skip fi;
        if :: held[1] == me -> serve(1); hear(1); held[1] = NOBODY :: else -> skip fi;
        place[me]++ }
    // fault: the reply is lost: the whole batch is ambiguous, and sent again
    // code: src/runtime/backend/store_client.cpp StoreClient::send
    :: d_step { place[me] == KEYS && faults ->
        faults--;
        if :: held[0] == me -> serve(0); held[0] = NOBODY :: else -> skip fi;
        if :: held[1] == me -> serve(1); held[1] = NOBODY :: else -> skip fi;
        place[me]++ }
    // code: src/runtime/call/handler_actions.cpp Call::call_handler
    :: d_step { at[all_of(me)] == QUEUED -> run_handler(0) }
    // code: src/runtime/call/handler_actions.cpp Call::call_handler
    :: d_step { at[all_of(me) + 1] == QUEUED -> run_handler(1) }
    // fault: the instance is killed, in the middle of its transaction perhaps; its clients ask again
    :: d_step { faults -> faults--; leave_behind(0); leave_behind(1); place[me] = KEYS + 1 }
    :: at[all_of(me)] == DONE && at[all_of(me) + 1] == DONE && place[me] > KEYS -> break
    od
}

active proctype world() {
end:
    do
    // time: the server rolls back what a killed process had begun
    // code: drivers/stores/postgres/client/connection.cpp pinned
    :: d_step { held[0] == STRANGER -> held[0] = NOBODY }
    // time: the same
    :: d_step { held[1] == STRANGER -> held[1] = NOBODY }
    // code: drivers/stores/postgres/statements.cpp "recover"
    :: d_step { row[0] == PROCESSING && owner[0] == STRANGER && !held[0] -> row[0] = UNKNOWN }
    // code: drivers/stores/postgres/statements.cpp "recover"
    :: d_step { row[1] == PROCESSING && owner[1] == STRANGER && !held[1] -> row[1] = UNKNOWN }
#ifndef BODY_STAYS
    // client: its body ends, and with it the transaction
    // code: drivers/stores/postgres/atomic.cpp roll_back
    :: d_step { held[0] == BODY -> held[0] = NOBODY }
#endif
    od
}

init {
    atomic {
        held[0] = BODY;
        run instance(1);
        run instance(2)
    }
}
