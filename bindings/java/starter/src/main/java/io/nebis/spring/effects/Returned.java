// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

/** What is known about a value that the caller gets. */
public enum Returned {
    SUCCESS,
    /** It is a failure, or the application has not said which values are. */
    POSSIBLE_FAILURE,
    /** The method has rolled its own transaction back. */
    AFTER_ROLLBACK,
    /** Advice, such as a fallback, has returned it in place of the method's exception. */
    FALLBACK
}
