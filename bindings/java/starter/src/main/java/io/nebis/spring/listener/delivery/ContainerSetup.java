// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.delivery;

import org.springframework.context.SmartLifecycle;

/** Changes the containers once, when all of them exist and none has started. */
public abstract class ContainerSetup implements SmartLifecycle {
    private volatile boolean installed;

    protected abstract void install();

    @Override
    public final void start() {
        install();
        installed = true;
    }

    @Override
    public final void stop() {
        // The changes stay, so a restart of the context does not make them again.
    }

    @Override
    public final boolean isRunning() {
        return installed;
    }

    @Override
    public final int getPhase() {
        return Integer.MIN_VALUE;
    }
}
