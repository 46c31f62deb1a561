// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.steps.StepRequest;

/** A running attempt whose method may call steps. */
interface StepCaller extends StepRequest {
    ProtectedMethod protectedMethod();
}
