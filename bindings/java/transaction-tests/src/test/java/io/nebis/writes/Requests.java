// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import io.nebis.spring.Idempotent;
import java.util.concurrent.Callable;
import org.springframework.transaction.annotation.Transactional;

/** Protected methods that run what a test gives them. The value "refused" is a declared failure. */
public class Requests {
    static volatile Callable<String> work;

    private static final String REFUSED = "#result == 'refused'";

    @Idempotent(effects = "database", keyExpression = "#key", failureExpression = REFUSED)
    public String plain(String key) throws Exception {
        return work.call();
    }

    @Idempotent(effects = "database", keyExpression = "#key", failureExpression = REFUSED)
    @Transactional
    public String atomic(String key) throws Exception {
        return work.call();
    }

    @Idempotent(effects = "database", keyExpression = "#key", failureExpression = REFUSED, mode = "execute")
    @Transactional
    public String recordedAfterCommit(String key) throws Exception {
        return work.call();
    }

    @Idempotent(effects = "database", keyExpression = "#key", failureExpression = REFUSED, settings = "claim=inside")
    @Transactional
    public String claimedInside(String key) throws Exception {
        return work.call();
    }
}
