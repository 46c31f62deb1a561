// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rpc;

import io.nebis.engine.NativeRules;
import io.nebis.engine.Sender;
import io.nebis.jni.Header;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.Principal;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * A remote procedure call that a server is handling. Its metadata or attachments count as headers. A call within one
 * JVM inherits the request that makes it, and its own headers override that request's.
 */
public final class RpcRequest implements InboundRequest {
    private static volatile Supplier<RpcRequest> carrier = () -> null;

    private final RpcCall call;
    private final List<Header> headers;
    private final Map<String, String> responseHeaders = new ConcurrentHashMap<>();
    private final Map<Object, Object> notes = new ConcurrentHashMap<>();
    private final Set<String> keyHeaders = ConcurrentHashMap.newKeySet();
    private volatile InboundRequest outer = NONE;
    private volatile Method answering;
    private volatile List<String> answeringKey = List.of();

    public RpcRequest(RpcCall call) {
        this.call = call;
        headers = call.headers();
    }

    /** Names a transport's own context, which applications pass on to other threads. */
    public static void carryIn(Supplier<RpcRequest> context) {
        carrier = context;
    }

    /** Returns the request whose caller the current thread works for. It may have been answered already. */
    public static InboundRequest ofCaller() {
        InboundRequest bound = CurrentRequest.get();
        RpcRequest carried = bound == NONE ? carrier.get() : null;
        return carried != null && carried.isServiceCall() ? carried : bound;
    }

    /** Runs the work as part of this request. */
    public <T> T run(Supplier<T> work) {
        if (CurrentRequest.get() == this) {
            return work.get();
        }
        outer = CurrentRequest.get();
        return CurrentRequest.bind(this).call(work::get);
    }

    public RpcCall call() {
        return call;
    }

    /** Is told of each protected method that the request reaches, and of the headers that hold its key. */
    public void reached(Method method, Class<?> targetClass, EntryPoint entryPoint, List<String> namesOfKey) {
        namesOfKey.forEach(name -> keyHeaders.add(name.toLowerCase(Locale.ROOT)));
        if (answering == null && call.isMadeTo(method, targetClass, entryPoint)) {
            answering = method;
            answeringKey = namesOfKey;
        }
    }

    /** Returns whether the client has called this very method. */
    public boolean isAnsweredBy(Method method) {
        return method.equals(answering);
    }

    /** Returns whether a protected method surrounds all of the call's work. Only then may a client just repeat it. */
    public boolean isProtected() {
        return answering != null;
    }

    /** Returns a digest of the called method, its key and its caller. It is null unless that key is a header. */
    public String keyDigest() {
        List<String> parts = new ArrayList<>();
        headers(answeringKey, (name, value) -> parts.add(value));
        if (parts.isEmpty()) {
            return null;
        }
        parts.add(answering.toString());
        headers.stream().filter(one -> NativeRules.namesCaller(one.name()))
                .map(one -> one.name() + "=" + one.value()).sorted().forEach(parts::add);
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256")
                    .digest(String.join("\n", parts).getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException everyJdkHasIt) {
            throw new IllegalStateException(everyJdkHasIt);
        }
    }

    /** Returns the headers for the response, with names in lower case. */
    public Map<String, String> responseHeaders() {
        return responseHeaders;
    }

    @Override
    public void headers(List<String> names, BiConsumer<String, String> visitor) {
        if (names == null) {
            headers.forEach(header -> visitor.accept(header.name(), header.value()));
        } else {
            names.forEach(name -> headers.stream().filter(header -> name.equalsIgnoreCase(header.name()))
                    .forEach(header -> visitor.accept(name, header.value())));
        }
        outer.headers(names, (name, value) -> {
            if (headers.stream().noneMatch(own -> name.equalsIgnoreCase(own.name()))) {
                visitor.accept(name, value);
            }
        });
    }

    /** The rules for an HTTP sender would also compare the transport's own headers, which differ between retries. */
    @Override
    public Sender sender() {
        Sender inherited = outer.sender();
        return inherited == null ? new Sender(headers, null, null, null)
                : inherited.overriddenBy(headers.stream().filter(one -> NativeRules.namesCaller(one.name())).toList());
    }

    @Override
    public boolean isServiceCall() {
        return outer == NONE || outer.isServiceCall();
    }

    /** The calls of one request share their notes, unless they are for another caller or have another key. */
    @Override
    @SuppressWarnings("unchecked") // only this method makes entries with such a key
    public Map<Object, Object> notes() {
        if (outer.notes() == null) {
            return notes;
        }
        List<Header> identity = headers.stream()
                .filter(one -> (isKey(one.name()) || NativeRules.namesCaller(one.name())) && !isInherited(one))
                .toList();
        return identity.isEmpty() ? outer.notes() : (Map<Object, Object>) outer.notes()
                .computeIfAbsent(List.of(RpcRequest.class, Set.copyOf(identity)), unused -> notes);
    }

    @Override
    public void setHeader(String name, String value) {
        responseHeaders.put(name.toLowerCase(Locale.ROOT), value);
    }

    @Override
    public Principal user() {
        return outer.user();
    }

    @Override
    public String remoteUser() {
        return outer.remoteUser();
    }

    @Override
    public Object exchange() {
        return outer.exchange();
    }

    @Override
    public ControllerExchange controller(Method method) {
        return outer.controller(method);
    }

    @Override
    public void protectStatus(IdempotentException refusal) {
        outer.protectStatus(refusal);
    }

    @Override
    public boolean isBoundToThread() {
        return outer.isBoundToThread();
    }

    private boolean isKey(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        return "idempotency-key".equals(lower) || keyHeaders.contains(lower);
    }

    private boolean isInherited(Header own) {
        Set<String> values = ConcurrentHashMap.newKeySet();
        outer.headers(List.of(own.name()), (name, value) -> values.add(value));
        return values.contains(own.value());
    }
}
