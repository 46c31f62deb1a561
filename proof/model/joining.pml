// Duplicates within one process: the first leads, the others join it and share what it learns. Nobody may be forgotten,
// answered twice, given the end of an attempt that didn't count, or told "in progress" once others may know the end.

#ifndef REQUESTS
#define REQUESTS 4
#endif
#ifndef FAULTS
#define FAULTS 2
#endif
#define patient(who) ((who) != 2)  // waits for a running attempt; the other one only wants to know whether there is one

mtype:step = { ENTERING, LEADING, RUNNING, ENDING, REFUSED, WRITTEN, LANDING, ALONE, JOINED, WAITING, DONE };
mtype:word = { NOTHING, ANSWER, AGAIN, BUSY };

mtype:step at[REQUESTS + 1] = ENTERING;
mtype:word told[REQUESTS + 1] = NOTHING;
bool joined[REQUESTS + 1];
byte leader;           // of the flight; 0: there is none
bool running;          // its handler
bool ending;           // the end of its attempt may be in the store
mtype:word outcome = NOTHING;
bool recorded;         // the row says SUCCESS
byte effects;
byte answers;
byte faults = FAULTS;
hidden byte who;

ltl answered { <> (answers == REQUESTS) }

inline tell(word, all) {
    for (who : 1 .. REQUESTS) {
        if
        :: joined[who] && (all || !patient(who)) -> assert(told[who] == NOTHING); told[who] = word; joined[who] = false
        :: else -> skip
        fi
    }
    who = 0
}

inline answer() {
    assert(recorded);
    answers++;
    at[me] = DONE
}

proctype request(byte me) {
    do
    // code: src/runtime/duplicates/single_flight.cpp SingleFlight::enter
    :: d_step { at[me] == ENTERING ->
        if
        :: !leader -> leader = me; at[me] = LEADING
#ifdef WRONG_WORD  // "in progress" until this process has heard of the end
        :: leader && running && !patient(me) -> assert(!recorded); at[me] = WAITING
#else
        :: leader && running && ending -> at[me] = ALONE
        :: leader && running && !ending && !patient(me) -> assert(!recorded); at[me] = WAITING
#endif
        :: else -> joined[me] = true; at[me] = JOINED
        fi }
    // code: src/runtime/call/backend_actions.cpp Call::begin
    :: d_step { at[me] == ALONE ->
        if
        :: recorded -> answer()
        :: else -> at[me] = WAITING
        fi }
    // code: src/runtime/call/parts/flight_member.cpp FlightMember::mark_running
    // code: src/runtime/duplicates/single_flight.cpp SingleFlight::mark_running
    :: d_step { at[me] == LEADING && !recorded -> running = true; tell(BUSY, false); at[me] = RUNNING }
    // code: src/runtime/call/parts/flight_member.cpp FlightMember::kind_of
    :: d_step { at[me] == LEADING && recorded -> outcome = ANSWER; at[me] = LANDING }
    // fault: it is fenced off, never starts, or its caller leaves
    // code: src/runtime/call/parts/flight_member.cpp FlightMember::kind_of
    :: d_step { (at[me] == LEADING || at[me] == RUNNING) && faults -> faults--; outcome = AGAIN; at[me] = LANDING }
    // code: src/runtime/call/handler_actions.cpp Call::call_handler
    :: d_step { at[me] == RUNNING ->
        effects++;
        assert(effects == 1);  // I1: no double effect
        ending = true;
        at[me] = ENDING }
    // code: src/runtime/call/backend_actions.cpp Call::finish
    :: d_step { at[me] == ENDING -> recorded = true; at[me] = WRITTEN }
    // fault: the store refuses; it is asked again
    // code: src/runtime/call/call.cpp Call::failed
    :: d_step { at[me] == ENDING && faults -> faults--; ending = false; tell(BUSY, false); at[me] = REFUSED }
    // code: src/runtime/call/backend_actions.cpp Call::finish
    :: d_step { at[me] == REFUSED -> ending = true; at[me] = ENDING }
    // code: src/runtime/call/backend_actions.cpp Call::finished
    :: d_step { at[me] == WRITTEN -> outcome = ANSWER; at[me] = LANDING }
    // code: src/runtime/call/parts/flight_member.cpp FlightMember::complete
    // code: src/runtime/duplicates/single_flight.cpp SingleFlight::complete
#ifdef WRONG_LANDING  // the flight ends only after its joiners were told: who joins in between is forgotten
    :: d_step { at[me] == LANDING && outcome != NOTHING -> tell(outcome, true); told[me] = outcome; outcome = NOTHING }
    // code: src/runtime/call/parts/flight_member.cpp FlightMember::complete
    :: d_step { at[me] == LANDING && outcome == NOTHING ->
#else
    :: d_step { at[me] == LANDING -> tell(outcome, true); told[me] = outcome; outcome = NOTHING;
#endif
        leader = 0;
        running = false;
        ending = false;
        if
        :: told[me] == ANSWER -> answer()
        :: else -> at[me] = WAITING
        fi;
        told[me] = NOTHING }
    // code: src/runtime/call/wait_actions.cpp Call::apply_flight_result
    :: d_step { at[me] == JOINED && told[me] != NOTHING ->
        if
        :: told[me] == ANSWER -> answer()
        :: told[me] == AGAIN -> at[me] = ENTERING
        :: else -> at[me] = WAITING
        fi;
        told[me] = NOTHING }
    // time: it has waited long enough
    // code: src/runtime/duplicates/single_flight.cpp SingleFlight::leave
    :: d_step { at[me] == JOINED && leader && joined[me] && faults -> faults--; joined[me] = false; at[me] = WAITING }
    // client: was told "in progress", and asks again once that attempt is over
    :: d_step { at[me] == WAITING && !leader -> at[me] = ENTERING }
    :: at[me] == DONE -> break
    od
}

#include "start.pml"
