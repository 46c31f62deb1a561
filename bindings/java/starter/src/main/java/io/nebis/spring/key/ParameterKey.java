// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentKey;
import java.lang.annotation.Annotation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.MergedAnnotation;

/** A key from the parameters that have {@link IdempotentKey}. */
public final class ParameterKey implements KeySource {
    private final List<KeySource> sources;

    private ParameterKey(List<KeySource> sources) {
        this.sources = sources;
    }

    /** Returns null if no parameter has the annotation. */
    public static KeySource find(Parameters parameters, Function<String, KeySource> expression) {
        List<KeySource> sources = new ArrayList<>();
        for (int i = 0; i < parameters.names().length; i++) {
            MergedAnnotation<Annotation> annotation = parameters.annotation(i, IdempotentKey.class.getName());
            if (annotation.isPresent()) {
                String property = annotation.getString("value");
                Class<?> type = parameters.type(i);
                boolean label = BeanUtils.isSimpleProperty(type) || Iterable.class.isAssignableFrom(type)
                        || type == Optional.class;
                sources.add(expression.apply("#p" + i + (label || property.isEmpty() ? "" : "." + property)));
            }
        }
        return sources.isEmpty() ? null : new ParameterKey(sources);
    }

    /** It leaves out the positions, so that adding another parameter does not change the rule. */
    @Override
    public String description() {
        return sources.stream().map(source -> source.description().replaceFirst("^spel #p\\d+", "parameter"))
                .collect(Collectors.joining(", "));
    }

    @Override
    public boolean readsArguments() {
        return sources.stream().anyMatch(KeySource::readsArguments);
    }

    @Override
    public String key(IdempotentInvocation invocation, KeyParts parts) {
        if (sources.size() == 1) {
            return sources.get(0).key(invocation, parts);
        }
        List<String> texts = new ArrayList<>(sources.size());
        for (KeySource source : sources) {
            String text = source.key(invocation, parts);
            if (text == null) {
                return null;
            }
            texts.add(text.replace("\\", "\\\\").replace(":", "\\:"));
        }
        return String.join(":", texts);
    }
}
