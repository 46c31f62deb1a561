// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.Result;
import io.nebis.spring.rules.Facts;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.TransactionEnd;
import java.util.Objects;

/**
 * What a method has returned or thrown, before it is decided what that means for the record.
 *
 * @param encoded the value or the exception
 */
public record AttemptEnd(Facts facts, Result encoded) {
    /** No end is decided without the rules. */
    public AttemptEnd {
        Objects.requireNonNull(facts, "facts");
    }

    /** Adds how the method's transaction has ended. */
    public AttemptEnd after(TransactionEnd transaction) {
        return new AttemptEnd(facts.after(transaction), encoded);
    }

    /** Adds or removes a circumstance that only the plan knows. */
    public AttemptEnd with(Circumstance circumstance, boolean holds) {
        return new AttemptEnd(facts.with(circumstance, holds), encoded);
    }
}
