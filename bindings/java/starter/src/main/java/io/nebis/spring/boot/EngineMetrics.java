// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;

/**
 * Publishes the engine's metrics through Micrometer, under names that its Prometheus registry turns back into the
 * engine's own. Series appear while the engine runs, so a thread looks for new ones.
 */
final class EngineMetrics implements MeterBinder, ApplicationListener<ApplicationReadyEvent>, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EngineMetrics.class);
    private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long DISCOVERY_SECONDS = 5;
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"((?:[^\"\\\\]++|\\\\.)*+)\"");
    private static final Pattern BOUND = Pattern.compile("(?<=[{,]le=\")[^\"]+");
    private static final String COUNT = "_count";
    private static final String BUCKET = "_bucket";

    private final Supplier<String> source;
    private final Map<MeterRegistry, Set<String>> published = new ConcurrentHashMap<>();
    private final ScheduledExecutorService discovery = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "nebis-metrics");
        thread.setDaemon(true);
        return thread;
    });
    private Map<String, Sample> samples = Map.of();
    private long readAt;
    private boolean closed;

    private record Family(String name, String type, String help) { }

    private record Sample(Family family, double value) { }

    /** {@code source} returns the Prometheus text format. */
    EngineMetrics(Supplier<String> source) {
        this.source = source;
        discovery.scheduleWithFixedDelay(this::discover, DISCOVERY_SECONDS, DISCOVERY_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        published.putIfAbsent(registry, ConcurrentHashMap.newKeySet());
        discover();
    }

    @Override
    public void onApplicationEvent(ApplicationReadyEvent event) {
        discover();
    }

    @Override
    public synchronized void close() {
        closed = true;
        discovery.shutdown();
    }

    private void discover() {
        Map<String, Sample> current = published.isEmpty() ? Map.of() : read(0);
        published.forEach((registry, known) -> current.forEach((series, sample) -> {
            try {
                if (!known.contains(series) && !isUnusedBucket(series, current) && known.add(series)) {
                    publish(registry, series, sample.family());
                }
            } catch (IllegalArgumentException e) {
                LOG.warn("The meter registry refuses {}", series, e);
            }
        }));
    }

    /** Most histograms stay empty, and their buckets would be most of all series. */
    private static boolean isUnusedBucket(String series, Map<String, Sample> current) {
        Sample all = series.contains(BUCKET + "{") ? current.get(BOUND.matcher(series).replaceFirst("+Inf")) : null;
        return all != null && all.value() == 0;
    }

    private void publish(MeterRegistry registry, String series, Family family) {
        String labels = series.contains("{") ? series.substring(series.indexOf('{')) : "";
        String suffix = series.substring(family.name().length(), series.length() - labels.length());
        String name = family.name().replaceFirst("_(total|seconds)$", "").replace('_', '.');
        Tags tags = tags(labels);
        if (family.type().equals("counter")) {
            FunctionCounter.builder(name, this, self -> self.value(series))
                    .tags(tags).description(family.help()).register(registry);
        } else if (family.type().equals("gauge")) {
            Gauge.builder(name, this, self -> self.value(series)).tags(tags).description(family.help())
                    .baseUnit(family.name().endsWith("_seconds") ? "seconds" : null).register(registry);
        } else if (suffix.equals(COUNT)) {
            String sum = family.name() + "_sum" + labels;
            FunctionTimer.builder(name, this, self -> (long) self.value(series), self -> self.value(sum),
                    TimeUnit.SECONDS).tags(tags).description(family.help()).register(registry);
        } else if (suffix.equals(BUCKET)) {
            // Micrometer cannot adopt a finished histogram. It names buckets like this where a backend has none.
            Gauge.builder(name + ".histogram", this, self -> self.value(series))
                    .tags(tags).description(family.help()).register(registry);
        }
    }

    private static Tags tags(String labels) {
        Tags tags = Tags.empty();
        for (Matcher label = LABEL.matcher(labels); label.find();) {
            tags = tags.and(label.group(1), label.group(2).replaceAll("\\\\([\\\\\"])", "$1"));
        }
        return tags;
    }

    private double value(String series) {
        Sample sample = read(MAX_AGE_NANOS).get(series);
        return sample == null ? Double.NaN : sample.value();
    }

    private synchronized Map<String, Sample> read(long maxAgeNanos) {
        if (!closed && (samples.isEmpty() || System.nanoTime() - readAt >= maxAgeNanos)) {
            samples = parse(source.get());
            readAt = System.nanoTime();
        }
        return samples;
    }

    private static Map<String, Sample> parse(String text) {
        Map<String, Sample> parsed = new HashMap<>();
        String help = null;
        Family family = null;
        for (String line : text.split("\n")) {
            if (line.startsWith("# HELP ")) {
                help = line.substring(line.indexOf(' ', "# HELP ".length()) + 1);
            } else if (line.startsWith("# TYPE ")) {
                String[] words = line.split(" ");
                family = new Family(words[2], words[3], help);
            } else if (family != null && line.startsWith(family.name())) {
                int space = line.lastIndexOf(' ');
                String value = line.substring(space + 1).replace("Inf", "Infinity").replace("Nan", "NaN");
                parsed.put(line.substring(0, space), new Sample(family, Double.parseDouble(value)));
            }
        }
        return parsed;
    }
}
