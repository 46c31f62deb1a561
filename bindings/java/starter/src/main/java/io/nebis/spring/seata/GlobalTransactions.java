// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.spring.NotExecutedException;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import java.lang.reflect.AnnotatedElement;
import java.util.List;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/** What a method's annotations and settings say about global transactions. It needs none of Seata's classes. */
final class GlobalTransactions {
    private static final List<String> ANNOTATIONS = List.of("org.apache.seata.spring.annotation.GlobalTransactional",
            "io.seata.spring.annotation.GlobalTransactional");

    private GlobalTransactions() { }

    /** Returns the {@code @GlobalTransactional} of the method or its class, which may be missing. */
    static MergedAnnotation<?> annotation(DeclaredMethod method) {
        for (AnnotatedElement place : List.<AnnotatedElement>of(method.method(), method.targetClass())) {
            for (String type : ANNOTATIONS) {
                MergedAnnotation<?> found = MergedAnnotations
                        .from(place, MergedAnnotations.SearchStrategy.INHERITED_ANNOTATIONS).get(type);
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return MergedAnnotation.missing();
    }

    /** Returns the name of the propagation, or an empty text without the annotation. */
    static String propagation(DeclaredMethod method) {
        MergedAnnotation<?> annotation = annotation(method);
        return annotation.isPresent() ? annotation.getValue("propagation").orElseThrow().toString() : "";
    }

    /** True if the method's own annotation lets it run in a global transaction. */
    static boolean isGlobal(DeclaredMethod method) {
        return !List.of("", "NOT_SUPPORTED", "NEVER").contains(propagation(method));
    }

    /** Returns the mode that was chosen for this method, or an empty text. Of the general modes only "mark" counts. */
    static String chosenMode(DeclaredMethod method) {
        String mode = method.requestedSetting("mode");
        return method.hasOwnSetting("mode") || "mark".equals(mode) ? mode : "";
    }

    /** Refuses a call inside the caller's global transaction if its record would be final before the decision. */
    static void refuseEarlyRecord(IdempotentMethod method, String remedy) {
        boolean atomic = "atomic".equals(method.mode());
        boolean unintended = "execute".equals(method.mode()) && chosenMode(method).isEmpty();
        if ((atomic || unintended) && !"NOT_SUPPORTED".equals(propagation(method))) {
            throw new NotExecutedException(method.name() + " was called inside a global transaction of Seata, but in "
                    + "mode " + method.mode() + " it would replay a result that a global rollback can undo. " + remedy
                    + " If its effect is not part of that transaction, set effects = \"external\".");
        }
    }
}
