// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

/** Where {@link IdempotentRecords#failStep} interrupts a request. */
public enum StepFault {
    /** The step does not start. */
    BEFORE,
    /** Its method runs, but the result is lost: a transaction with the record rolls back, any other step is unknown. */
    IN,
    /** Its result is recorded, but does not reach the request's method. */
    AFTER
}
