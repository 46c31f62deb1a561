// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import java.util.Objects;
import java.util.stream.Stream;

/** Looks through an exception's causes. */
public final class Causes {
    private static final int MAX_CAUSES = 32;

    private Causes() { }

    /** Returns the exception and its causes. */
    public static Stream<Throwable> of(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }
}
