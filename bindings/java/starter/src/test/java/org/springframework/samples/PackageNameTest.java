// SPDX-License-Identifier: Apache-2.0
package org.springframework.samples;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.DeclaredOperations;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;

/** Applications that began as one of Spring's samples keep its package. */
class PackageNameTest {
    static class Visits {
        @Idempotent(effects = "database", settings = "key-rule=all-parameters")
        public void book(long id) { }
    }

    @Test
    void aMethodInOneOfSpringsPackagesIsFoundBeforeItsBeanExists() {
        var beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("visits", new RootBeanDefinition(Visits.class));
        assertThat(DeclaredOperations.annotations(beans)).extracting(Idempotent::effects).containsExactly("database");
    }
}
