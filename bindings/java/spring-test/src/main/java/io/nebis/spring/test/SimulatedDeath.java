// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

/** Ends the threads of a dead attempt after its verdict, so that they release their locks and return to their pools. */
final class SimulatedDeath extends Error {
    private static final long serialVersionUID = 1;

    SimulatedDeath() {
        super("the crash test has killed this attempt", null, false, false);
    }
}
