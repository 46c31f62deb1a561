// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

/** Nebis cannot start. The message says what failed and how to fix it. */
public class NebisStartupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String problem;
    private final String remedy;

    /** Creates the exception that Spring Boot reports in place of a stack trace. */
    public NebisStartupException(String problem, String remedy) {
        super(problem + "\n" + remedy);
        this.problem = problem;
        this.remedy = remedy;
    }

    /** What failed, and where. */
    public String problem() {
        return problem;
    }

    /** How to fix it. */
    public String remedy() {
        return remedy;
    }
}
