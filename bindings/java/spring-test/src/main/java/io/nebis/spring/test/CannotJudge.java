// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

/** Fails a crash test that has no evidence. */
final class CannotJudge extends AssertionError {
    private static final long serialVersionUID = 1;

    CannotJudge(String reason) {
        this(reason, null);
    }

    CannotJudge(String reason, Throwable cause) {
        super("The crash test cannot judge this request: " + reason + " (see docs/spring/crash-test.md)", cause);
    }
}
