// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import java.io.IOException;

/** A value that the field format does not allow. It may occur in every call, so it has no stack trace. */
class UnsupportedValueException extends IOException {
    private static final long serialVersionUID = 1L;

    /** A sorted map or set whose order no format keeps. */
    static final class HasComparator extends UnsupportedValueException {
        private static final long serialVersionUID = 1L;

        HasComparator(Class<?> type) {
            super(type, "has a comparator");
        }
    }

    UnsupportedValueException(Class<?> type, String reason) {
        super("a " + type.getName() + " " + reason);
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
