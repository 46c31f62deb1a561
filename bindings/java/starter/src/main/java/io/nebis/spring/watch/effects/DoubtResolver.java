// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.ReadOnlyFunctions;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/** What an application offers to remove doubts: its read-only functions, and connections to its databases. */
public final class DoubtResolver {
    private final ConfigurableListableBeanFactory beans;
    private final ReadOnlyFunctions readOnly;
    /** The data source that last led to the wanted database. */
    private volatile DataSource preferred;

    /** Throws if the list of read-only functions is malformed. */
    public DoubtResolver(ConfigurableListableBeanFactory beans, Environment environment) {
        this.beans = beans;
        readOnly = ReadOnlyFunctions.of(environment);
    }

    ReadOnlyFunctions readOnly() {
        return readOnly;
    }

    /** Returns the data sources that exist, the likeliest first. */
    List<DataSource> dataSources() {
        DataSource first = preferred;
        return Arrays.stream(beans.getBeanNamesForType(DataSource.class, false, false)).filter(beans::containsSingleton)
                .map(name -> beans.getBean(name, DataSource.class))
                .sorted(Comparator.comparing(source -> source != first)).toList();
    }

    void prefer(DataSource source) {
        preferred = source;
    }
}
