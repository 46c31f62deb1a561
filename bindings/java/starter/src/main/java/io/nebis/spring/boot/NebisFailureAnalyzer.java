// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.engine.library.NativeLibraryException;
import io.nebis.spring.support.NebisStartupException;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/** Prints the problem and its remedy instead of a stack trace when Nebis stops the start. */
final class NebisFailureAnalyzer implements FailureAnalyzer {
    @Override
    public FailureAnalysis analyze(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof NebisStartupException e) {
                return new FailureAnalysis(e.problem(), e.remedy(), e);
            }
            if (cause instanceof NativeLibraryException e) {
                return new FailureAnalysis(e.problem(), e.remedy(), e);
            }
        }
        return null;
    }
}
