// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.spring.declare.IdempotentMethod;
import java.util.List;
import java.util.Optional;
import org.springframework.aop.framework.Advised;

/** The protected methods that are registered so far. */
public interface RegisteredMethods {
    /** Without an engine, as with "enabled: false", methods run unprotected. */
    boolean isEnabled();

    List<IdempotentMethod> all();

    /** Returns the method of an operation, or null. */
    IdempotentMethod named(String operation);

    /** Returns the proxy that protects a method, unless its class has several beans. */
    Optional<Advised> proxyOf(IdempotentMethod method);
}
