// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.spring.core.ScriptedSteps.Closed;
import io.nebis.spring.core.ScriptedSteps.Declined;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** A request's method that is made from a seed. It keeps one number, which each step gets and changes. */
sealed interface GeneratedProgram {
    /** Runs the steps. The id is unique within a program. */
    interface Steps<T> {
        T call(boolean lookup, String id, int argument);
    }

    /** Passes every catch block of a program. */
    class Exit extends RuntimeException {
        private static final long serialVersionUID = 1;
        final int value;

        Exit(int value) {
            this.value = value;
        }
    }

    int run(Steps<Integer> steps, String path, int value);

    Mono<Integer> asMono(Steps<Mono<Integer>> steps, String path, int value);

    static GeneratedProgram generate(Random random, int depth) {
        Supplier<GeneratedProgram> part = () -> generate(random, depth - 1);
        if (depth == 0) {
            return random.nextInt(12) == 0 ? new Return() : new Call(random.nextInt(4) == 0);
        }
        return switch (random.nextInt(7)) {
            case 0, 1 -> new Sequence(part.get(), part.get());
            case 2 -> new Branch(part.get(), part.get());
            case 3 -> new Loop(part.get());
            default -> new Catch(part.get(), List.of(Closed.class, Declined.class, RuntimeException.class)
                    .get(random.nextInt(3)), part.get(), random.nextInt(3) == 0);
        };
    }

    record Call(boolean lookup) implements GeneratedProgram {
        @Override
        public int run(Steps<Integer> steps, String path, int value) {
            return value + steps.call(lookup, path, value);
        }

        @Override
        public Mono<Integer> asMono(Steps<Mono<Integer>> steps, String path, int value) {
            return Mono.defer(() -> steps.call(lookup, path, value)).map(result -> value + result);
        }
    }

    record Return() implements GeneratedProgram {
        @Override
        public int run(Steps<Integer> steps, String path, int value) {
            throw new Exit(value);
        }

        @Override
        public Mono<Integer> asMono(Steps<Mono<Integer>> steps, String path, int value) {
            return Mono.error(new Exit(value));
        }
    }

    record Sequence(GeneratedProgram first, GeneratedProgram second) implements GeneratedProgram {
        @Override
        public int run(Steps<Integer> steps, String path, int value) {
            return second.run(steps, path + "b", first.run(steps, path + "a", value));
        }

        @Override
        public Mono<Integer> asMono(Steps<Mono<Integer>> steps, String path, int value) {
            return first.asMono(steps, path + "a", value).flatMap(next -> second.asMono(steps, path + "b", next));
        }
    }

    record Branch(GeneratedProgram even, GeneratedProgram odd) implements GeneratedProgram {
        @Override
        public int run(Steps<Integer> steps, String path, int value) {
            return (value % 2 == 0 ? even : odd).run(steps, path + value % 2, value);
        }

        @Override
        public Mono<Integer> asMono(Steps<Mono<Integer>> steps, String path, int value) {
            return (value % 2 == 0 ? even : odd).asMono(steps, path + value % 2, value);
        }
    }

    /** Has one to three turns, depending on the number. */
    record Loop(GeneratedProgram body) implements GeneratedProgram {
        @Override
        public int run(Steps<Integer> steps, String path, int value) {
            return unrolled(value % 3).run(steps, path, value);
        }

        @Override
        public Mono<Integer> asMono(Steps<Mono<Integer>> steps, String path, int value) {
            return unrolled(value % 3).asMono(steps, path, value);
        }

        private GeneratedProgram unrolled(int furtherTurns) {
            return furtherTurns == 0 ? body : new Sequence(body, unrolled(furtherTurns - 1));
        }
    }

    /** A fallback or, if it rethrows, an undo. */
    record Catch(GeneratedProgram body, Class<?> type, GeneratedProgram handler, boolean rethrows)
            implements GeneratedProgram {
        @Override
        public int run(Steps<Integer> steps, String path, int value) {
            try {
                return body.run(steps, path + "t", value);
            } catch (RuntimeException failure) {
                if (!catches(failure)) {
                    throw failure;
                }
                int handled = handler.run(steps, path + "c", value + fieldOf(failure));
                if (rethrows) {
                    throw failure;
                }
                return handled;
            }
        }

        @Override
        public Mono<Integer> asMono(Steps<Mono<Integer>> steps, String path, int value) {
            return body.asMono(steps, path + "t", value).onErrorResume(this::catches, failure ->
                    handler.asMono(steps, path + "c", value + fieldOf(failure))
                            .flatMap(handled -> rethrows ? Mono.error(failure) : Mono.just(handled)));
        }

        private boolean catches(Throwable failure) {
            return type.isInstance(failure) && !(failure instanceof Exit);
        }

        private static int fieldOf(Throwable failure) {
            return failure instanceof Closed closed ? closed.hours : 0;
        }
    }
}
