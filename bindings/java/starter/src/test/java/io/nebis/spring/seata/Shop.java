// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import java.util.function.Supplier;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.springframework.transaction.annotation.Transactional;

/** Methods in each layout. They run the work that a test has set, which is no part of the request hash. */
class Shop {
    static volatile Supplier<String> work;

    private static final String FAILS = "#result == 'sold out'";
    private final Service service;

    static class Service {
        @GlobalTransactional(timeoutMills = 600_000)
        public String globally(Supplier<String> branches) {
            return branches.get();
        }

        @Transactional
        public String asBranch(Supplier<String> write) {
            return write.get();
        }

        @GlobalTransactional(timeoutMills = 600_000)
        @IdempotentStep(value = "pay", effects = "database")
        public String pay() {
            return work.get();
        }
    }

    Shop(Service service) {
        this.service = service;
    }

    @Idempotent(bizType = "above", keyExpression = "#key", effects = "database", failureExpression = FAILS)
    public String above(String key) {
        return work.get();
    }

    @GlobalTransactional(timeoutMills = 600_000)
    @Idempotent(bizType = "global", keyExpression = "#key", effects = "database", failureExpression = FAILS)
    public String global(String key, int quantity) {
        return work.get();
    }

    @GlobalTransactional(timeoutMills = 600_000)
    @Idempotent(bizType = "withoutWitness", keyExpression = "#key", effects = "database", failureExpression = FAILS,
            mode = "execute")
    public String withoutWitness(String key) {
        return work.get();
    }

    @GlobalTransactional(timeoutMills = 600_000)
    @Idempotent(bizType = "beforeEffect", keyExpression = "#key", effects = "external", marksEffectStart = true)
    public String beforeEffect(String key) {
        return work.get();
    }

    @Idempotent(bizType = "aboveCompletion", keyExpression = "#key", effects = "database", failureExpression = FAILS,
            commitsIn = "Shop.Service.asBranch")
    public String aboveCompletion(String key) {
        return work.get();
    }

    @Idempotent(bizType = "inSteps", keyExpression = "#key", steps = "pay")
    public String inSteps(String key) {
        return service.pay();
    }
}
