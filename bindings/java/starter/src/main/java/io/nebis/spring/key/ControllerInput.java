// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.arguments.ArgumentJson;
import io.nebis.spring.caller.UserIds;
import io.nebis.spring.support.Supertypes;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ReflectionUtils;

/** How a controller's arguments relate to the path, query and body of its request. */
public final class ControllerInput {
    private static final String ANNOTATIONS = "org.springframework.web.bind.annotation.";
    private static final Set<String> FROM_REQUEST = Set.of("RequestBody", "RequestParam", "RequestPart", "PathVariable",
            "MatrixVariable", "ModelAttribute");
    private static final Set<String> SESSIONS =
            Set.of("jakarta.servlet.http.HttpSession", "org.springframework.web.server.WebSession");
    private static final Pattern USER = Pattern.compile("(?i)login|current|auth|principal|tenant");

    /** The name of a class that holds the login, which is in the hash by its id. */
    private static final Pattern LOGIN = Pattern.compile("\\w*(User|Principal|Login)(Details|Info)?");
    private static final Set<String> MODELS =
            Set.of("org.springframework.ui.Model", "org.springframework.ui.ModelMap");

    private final List<Function<Object[], Object>> others = new ArrayList<>();
    private boolean loadsArguments;
    private boolean readsSession;

    /** Inspects a method of a controller class. */
    public ControllerInput(Parameters parameters, Class<?> controller) {
        readsSession = parameters.has(SESSIONS) || parameters.has(MODELS) && keepsModelInSession(controller);
        for (int i = 0; i < parameters.names().length; i++) {
            if (parameters.hashed()[i]) {
                inspect(i, parameters.type(i), parameters.annotationNames(i), controller);
            }
        }
    }

    /** Returns whether an argument may hold stored data, which the first call can change. */
    public boolean loadsArguments() {
        return loadsArguments;
    }

    /** Returns whether the method gets data from the session that {@link #otherInput} does not cover. */
    public boolean readsSession() {
        return readsSession;
    }

    /** Returns a query parameter for the arguments from headers, cookies and the login; empty if there are none. */
    public String otherInput(Object[] arguments, ArgumentJson json) throws IOException {
        return others.isEmpty() ? "" : "nebis-arguments="
                + json.digest(json.tree(others.stream().map(other -> other.apply(arguments)).toList()));
    }

    private void inspect(int index, Class<?> type, List<String> annotations, Class<?> controller) {
        boolean simple = BeanUtils.isSimpleProperty(type);
        boolean fromRequest = !Collections.disjoint(annotations, FROM_REQUEST);
        boolean isModelAttribute = annotations.contains("ModelAttribute")
                || !simple && !Supertypes.isJdk(type) && Set.of("Valid", "Validated").containsAll(annotations);
        readsSession |= isModelAttribute && keepsModelInSession(controller);
        readsSession |= !simple && annotations.contains("SessionAttribute")
                && !LOGIN.matcher(type.getSimpleName()).matches();
        if (annotations.contains("RequestHeader") || annotations.contains("CookieValue")
                || simple && !fromRequest && !annotations.isEmpty()) {
            others.add(arguments -> arguments[index]);
        } else if (!simple && !fromRequest && (USER.matcher(annotations + type.getSimpleName()).find()
                || annotations.contains("SessionAttribute") || annotations.contains("RequestAttribute"))) {
            others.add(arguments -> UserIds.idOf(arguments[index]));
        } else if (!simple && !annotations.contains("RequestBody")) {
            loadsArguments |= has(type, "jakarta.persistence.Entity") || fillsModel(controller);
        }
    }

    private static boolean keepsModelInSession(Class<?> controller) {
        return has(controller, ANNOTATIONS + "SessionAttributes");
    }

    private static boolean fillsModel(Class<?> controller) {
        return Arrays.stream(ReflectionUtils.getAllDeclaredMethods(controller)).anyMatch(method ->
                has(method, ANNOTATIONS + "ModelAttribute") && !has(method, ANNOTATIONS + "RequestMapping"));
    }

    private static boolean has(AnnotatedElement element, String annotation) {
        return MergedAnnotations.from(element).isPresent(annotation);
    }
}
