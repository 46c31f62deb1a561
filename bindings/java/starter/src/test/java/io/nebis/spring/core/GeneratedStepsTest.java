// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.StepFault;
import io.nebis.spring.core.GeneratedProgram.Exit;
import io.nebis.spring.core.ScriptedSteps.Closed;
import io.nebis.spring.core.ScriptedSteps.Declined;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import reactor.core.publisher.Mono;

/**
 * Runs generated programs with faults, and retries each until it ends. Its effects and its result must be those of an
 * uninterrupted run in which each step ends as it last did.
 */
class GeneratedStepsTest {
    private static final int PROGRAMS = Integer.getInteger("nebis.programs", 300);
    private static final int FAULTY_ATTEMPTS = 4;
    private static volatile World world;

    enum Ending { EFFECT, REPLY_LOST, CLOSED, DECLINED, MARKED, LOOKED_UP }

    record Run(Ending ending, int value) {
        int perform(String effect, List<String> effects) {
            switch (ending) {
                case CLOSED -> throw new Closed(value);
                case DECLINED -> throw new Declined("code " + value);
                case EFFECT, REPLY_LOST -> effects.add(effect);
                default -> { }
            }
            return value;
        }
    }

    /** One program, and the systems that its steps call. They drop no repeats. */
    static class World {
        final Random random;
        final GeneratedProgram program;
        final IdempotentRecords records;
        final List<String> effects = new ArrayList<>();
        final Map<String, Run> lastRuns = new HashMap<>();
        final Map<String, Integer> lostReplies = new HashMap<>();
        int attempts;

        World(int seed, IdempotentRecords records) {
            this.records = records;
            random = new Random(new SplittableRandom(seed).nextLong());
            program = new GeneratedProgram.Sequence(GeneratedProgram.generate(random, 2),
                    GeneratedProgram.generate(random, 3));
        }

        boolean hasFault(int oneIn) {
            return attempts <= FAULTY_ATTEMPTS && random.nextInt(oneIn) == 0;
        }

        void beforeCall(String step) {
            StepFault fault = random.nextBoolean() ? StepFault.BEFORE : StepFault.AFTER;
            records.failStep(step, hasFault(8) ? fault : null);
        }

        int run(boolean lookup, String id, int argument, IdempotentContext step) {
            List<Ending> faults = lookup ? List.of(Ending.CLOSED)
                    : List.of(Ending.CLOSED, Ending.CLOSED, Ending.DECLINED, Ending.MARKED, Ending.REPLY_LOST);
            Ending usual = lookup ? Ending.LOOKED_UP : Ending.EFFECT;
            Run run = new Run(hasFault(3) ? faults.get(random.nextInt(faults.size())) : usual, random.nextInt(1000));
            lastRuns.put(id, run);
            run.perform(id + ":" + argument, effects);
            if (run.ending() == Ending.MARKED) {
                step.markNotExecuted();
            } else if (run.ending() == Ending.REPLY_LOST) {
                lostReplies.put(step.attempt().key(), run.value());
                throw new IllegalStateException("timed out");
            }
            return run.value();
        }
    }

    static class Systems {
        @Bean
        IdempotentOutcomeResolver ask() {
            return question -> Finding.happened(world.lostReplies.get(question.key()));
        }

        @IdempotentStep(value = "act", item = "#id", outcomeResolver = "ask", retryableExceptions = Closed.class,
                finalExceptions = Declined.class)
        public int act(String id, int argument) {
            return world.run(false, id, argument, IdempotentContext.current());
        }

        @IdempotentStep(value = "read", item = "#id", kind = "lookup")
        public int read(String id, int argument) {
            return world.run(true, id, argument, null);
        }

        @IdempotentStep(value = "send", item = "#id", outcomeResolver = "ask", retryableExceptions = Closed.class,
                finalExceptions = Declined.class)
        public Mono<Integer> send(String id, int argument) {
            return Mono.deferContextual(context ->
                    Mono.just(world.run(false, id, argument, context.get(IdempotentContext.class))));
        }

        @IdempotentStep(value = "fetch", item = "#id", kind = "lookup")
        public Mono<Integer> fetch(String id, int argument) {
            return Mono.fromSupplier(() -> world.run(true, id, argument, null));
        }
    }

    static class Requests {
        @Autowired
        private Systems systems;

        @Idempotent(bizType = "blocking", keyExpression = "#seed", scope = "public", steps = {"act", "read"})
        public int blocking(int seed) {
            world.attempts++;
            return runProgram((lookup, id, argument) -> {
                world.beforeCall(lookup ? "blocking.read" : "blocking.act");
                return lookup ? systems.read(id, argument) : systems.act(id, argument);
            });
        }

        @Idempotent(bizType = "mono", keyExpression = "#seed", scope = "public", steps = {"send", "fetch"})
        public Mono<Integer> mono(int seed) {
            world.attempts++;
            return world.program.asMono((lookup, id, argument) -> {
                world.beforeCall(lookup ? "mono.fetch" : "mono.send");
                return lookup ? systems.fetch(id, argument) : systems.send(id, argument);
            }, "", 0).onErrorResume(Exit.class, exit -> Mono.just(exit.value));
        }
    }

    @Test
    void everyProgramEndsLikeAnUninterruptedRun() {
        assertThat(violations(PROGRAMS)).isEmpty();
    }

    @Test
    void theCheckFailsIfAStepRunsAgainAfterALostReply() {
        String wrong = "nebis.idempotent.operations.blocking.act.retryable-exceptions=java.lang.IllegalStateException,"
                + Closed.class.getName();
        assertThat(violations(40, wrong)).anyMatch(found -> found.contains("in place of"));
    }

    private static List<String> violations(int programs, String... properties) {
        try (var context = Contexts.inMemory(Systems.class, Requests.class).properties(properties).run()) {
            Requests requests = context.getBean(Requests.class);
            return IntStream.range(0, programs).mapToObj(seed -> {
                world = new World(seed, context.getBean(IdempotentRecords.class));
                return check(() -> seed % 2 == 0 ? requests.blocking(seed) : requests.mono(seed).block())
                        .map(violation -> "seed " + seed + ": " + violation);
            }).flatMap(Optional::stream).toList();
        }
    }

    /** A request has ended when a retry no longer runs its method. */
    private static Optional<String> check(IntSupplier request) {
        List<String> results = new ArrayList<>();
        while (results.size() == world.attempts) {
            if (world.attempts > FAULTY_ATTEMPTS + 2) {
                return Optional.of("it does not end: " + results);
            }
            results.add(resultOf(request));
        }
        List<String> effects = new ArrayList<>();
        String result = resultOf(() -> runProgram((lookup, id, argument) ->
                world.lastRuns.getOrDefault(id, new Run(Ending.EFFECT, 0)).perform(id + ":" + argument, effects)));
        String expected = effects + " " + List.of(result, result);
        String actual = world.effects + " " + results.subList(results.size() - 2, results.size());
        return actual.equals(expected) ? Optional.empty() : Optional.of(actual + " in place of " + expected);
    }

    private static int runProgram(GeneratedProgram.Steps<Integer> steps) {
        try {
            return world.program.run(steps, "", 0);
        } catch (Exit exit) {
            return exit.value;
        }
    }

    private static String resultOf(IntSupplier request) {
        try {
            return Integer.toString(request.getAsInt());
        } catch (RuntimeException failure) {
            return failure.toString();
        }
    }
}
