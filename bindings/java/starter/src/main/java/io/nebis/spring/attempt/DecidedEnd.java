// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.Result;
import io.nebis.spring.rules.Decision.Action;

/** What a plan must do with its attempt's key, and the result for the engine. */
public record DecidedEnd(Action action, Result result) { }
