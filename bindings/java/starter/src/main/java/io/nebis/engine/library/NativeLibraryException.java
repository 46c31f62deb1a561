// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.library;

/** The native library cannot be loaded. The message says why and what to do. */
public final class NativeLibraryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String problem;
    private final String remedy;

    NativeLibraryException(String problem, String remedy, Throwable cause) {
        super(problem + "\n" + remedy, cause);
        this.problem = problem;
        this.remedy = remedy;
    }

    /** What failed. */
    public String problem() {
        return problem;
    }

    /** How to fix it. */
    public String remedy() {
        return remedy;
    }
}
