// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * A value as it was at one moment. It has a text, in which an object's class stands for its fields, and places that
 * lead to those fields by paths such as "0/lines/2/id/". Records store hashes of both, so neither may change.
 *
 * <p>Texts and paths are made on demand, because finding out that a step has changed nothing needs none.
 */
abstract sealed class Captured {
    static final Captured NULL = new Word("null");
    static final Captured CYCLE = new Word("cycle");
    static final Captured UNKNOWN = new Word("?");

    private static final Place[] NO_PLACES = {};
    private static final int PIECE_CHARS = 8192;

    /** What a place counts for. A passage, such as a list's element, only leads to other places. */
    enum Role { COMPARED, UNCOMPARED, PASSAGE }

    /**
     * An argument, a field or an element.
     *
     * @param name the last part of its path, with the slash
     * @param field null unless it is a field, like the owner
     */
    record Place(String name, Role role, Object owner, Field field, Object value, Captured content) {
        static Place passage(String name, Captured content) {
            return new Place(name, Role.PASSAGE, null, null, null, content);
        }
    }

    abstract String text();

    /** Returns true only if all texts in both values are equal. They may be equal although it returns false. */
    abstract boolean isSame(Captured other);

    /** Returns the places directly in this value, sorted by name. The caller must not change the array. */
    Place[] places() {
        return NO_PLACES;
    }

    /** Returns false if {@link #places} is certain to be empty. */
    boolean mayHavePlaces() {
        return false;
    }

    /** Passes the path and text of each compared place to a consumer, sorted by path, and in pieces. */
    final void writeCompared(Consumer<String> pieces) {
        StringBuilder out = new StringBuilder();
        writeCompared("", out, pieces);
        pieces.accept(out.toString());
    }

    private void writeCompared(String path, StringBuilder out, Consumer<String> pieces) {
        for (Place place : places()) {
            if (place.role == Role.COMPARED) {
                out.append(path.length() + place.name.length()).append(':').append(path).append(place.name);
                place.content.appendQuoted(out);
                if (out.length() > PIECE_CHARS) {
                    pieces.accept(out.toString());
                    out.setLength(0);
                }
            }
            if (place.content.mayHavePlaces()) {
                place.content.writeCompared(path.concat(place.name), out, pieces);
            }
        }
    }

    void appendText(StringBuilder out) {
        out.append(text());
    }

    void appendQuoted(StringBuilder out) {
        String text = text();
        out.append(text.length()).append(':').append(text);
    }

    private static boolean areSame(List<Captured> some, List<Captured> others) {
        if (some.size() != others.size()) {
            return false;
        }
        for (int i = 0; i < some.size(); i++) {
            if (!some.get(i).isSame(others.get(i))) {
                return false;
            }
        }
        return true;
    }

    private static String sortedText(int count, IntFunction<String> textAt) {
        String[] texts = new String[count];
        Arrays.setAll(texts, textAt);
        Arrays.sort(texts);
        return "[" + String.join(", ", texts) + "]";
    }

    /** Sorts places by name, and makes one of those that share a name. */
    private static Place[] sorted(List<Place> places) {
        places.sort(Comparator.comparing(Place::name));
        List<Place> distinct = new ArrayList<>(places.size());
        int end = 0;
        for (int start = 0; start < places.size(); start = end) {
            while (end < places.size() && places.get(end).name.equals(places.get(start).name)) {
                end++;
            }
            distinct.add(end - start == 1 ? places.get(start) : Overlay.of(places.subList(start, end)));
        }
        return distinct.toArray(NO_PLACES);
    }

    private static final class Word extends Captured {
        private final String text;

        Word(String text) {
            this.text = text;
        }

        @Override
        String text() {
            return text;
        }

        @Override
        boolean isSame(Captured other) {
            return other == this;
        }
    }

    /** Holds an immutable value, or the text of any other scalar. */
    static final class Scalar extends Captured {
        private final Object value;

        Scalar(Object value) {
            this.value = value;
        }

        @Override
        String text() {
            String plain = ArgumentSnapshot.scalarText(value);
            return plain.length() + ":" + plain;
        }

        @Override
        void appendText(StringBuilder out) {
            String plain = ArgumentSnapshot.scalarText(value);
            out.append(plain.length()).append(':').append(plain);
        }

        @Override
        void appendQuoted(StringBuilder out) {
            String plain = ArgumentSnapshot.scalarText(value);
            int digits = 1;
            for (int rest = plain.length(); rest >= 10; rest /= 10) {
                digits++;
            }
            out.append(digits + 1 + plain.length()).append(':').append(plain.length()).append(':').append(plain);
        }

        @Override
        boolean isSame(Captured other) {
            return other instanceof Scalar scalar && (value == scalar.value || value.equals(scalar.value));
        }
    }

    /** A value that leads to other places. */
    private abstract static sealed class Composite extends Captured {
        @Override
        final boolean mayHavePlaces() {
            return true;
        }
    }

    /** An object, or the arguments of a call. */
    static final class Fields extends Composite {
        private final String className;
        private final Place[] places;

        /** The places are sorted by name. */
        Fields(String className, Place[] places) {
            this.className = className;
            this.places = places;
        }

        @Override
        String text() {
            return className;
        }

        @Override
        Place[] places() {
            return places;
        }

        @Override
        boolean isSame(Captured other) {
            if (!(other instanceof Fields fields) || !className.equals(fields.className)
                    || places.length != fields.places.length) {
                return false;
            }
            for (int i = 0; i < places.length; i++) {
                Place own = places[i];
                Place theirs = fields.places[i];
                if (own.role != theirs.role || !own.name.equals(theirs.name) || !own.content.isSame(theirs.content)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** An array, or a collection that is not a set. */
    static final class Sequence extends Composite {
        private final List<Captured> elements;

        Sequence(List<Captured> elements) {
            this.elements = elements;
        }

        @Override
        String text() {
            StringBuilder out = new StringBuilder("[");
            for (int i = 0; i < elements.size(); i++) {
                elements.get(i).appendText(i == 0 ? out : out.append(", "));
            }
            return out.append(']').toString();
        }

        @Override
        Place[] places() {
            List<Place> places = new ArrayList<>();
            for (int digit = 0; digit < 10; digit++) {
                addPlaces(digit, places);
            }
            return places.toArray(NO_PLACES);
        }

        /** Adds the elements whose index starts with these digits. Names are sorted as text, so 10 precedes 2. */
        private void addPlaces(int index, List<Place> places) {
            if (index >= elements.size()) {
                return;
            }
            if (elements.get(index).mayHavePlaces()) {
                places.add(Place.passage(index + "/", elements.get(index)));
            }
            for (int digit = 0; digit < 10 && index > 0 && index * 10 < elements.size(); digit++) {
                addPlaces(index * 10 + digit, places);
            }
        }

        @Override
        boolean isSame(Captured other) {
            return other instanceof Sequence sequence && areSame(elements, sequence.elements);
        }
    }

    /** A set. Its elements have no stable path, so they are {@link Inline}. */
    static final class Unordered extends Captured {
        private final List<Captured> elements;

        Unordered(List<Captured> elements) {
            this.elements = elements;
        }

        @Override
        String text() {
            return sortedText(elements.size(), i -> elements.get(i).text());
        }

        @Override
        boolean isSame(Captured other) {
            return other instanceof Unordered set && areSame(elements, set.elements);
        }
    }

    /** A map. A value's place is named by the hash of its key, which is {@link Inline}. */
    static final class Mapping extends Composite {
        private final List<Captured> keys;
        private final List<Captured> values;

        Mapping(List<Captured> keys, List<Captured> values) {
            this.keys = keys;
            this.values = values;
        }

        @Override
        String text() {
            return sortedText(keys.size(), i -> keys.get(i).text() + "=" + values.get(i).text());
        }

        @Override
        Place[] places() {
            List<Place> places = new ArrayList<>();
            for (int i = 0; i < keys.size(); i++) {
                if (values.get(i).mayHavePlaces()) {
                    places.add(Place.passage(ArgumentSnapshot.hash(keys.get(i).text()) + "/", values.get(i)));
                }
            }
            return sorted(places);
        }

        @Override
        boolean isSame(Captured other) {
            return other instanceof Mapping map && areSame(keys, map.keys) && areSame(values, map.values);
        }
    }

    /** A value whose text includes its fields, because they have no stable path. */
    static final class Inline extends Captured {
        private final Captured content;
        private String text;

        private Inline(Captured content) {
            this.content = content;
        }

        static Captured of(Captured content) {
            return content.mayHavePlaces() ? new Inline(content) : content;
        }

        @Override
        String text() {
            if (text == null) {
                StringBuilder out = new StringBuilder(content.text());
                content.writeCompared(out::append);
                text = out.toString();
            }
            return text;
        }

        @Override
        boolean isSame(Captured other) {
            return other instanceof Inline inline && content.isSame(inline.content);
        }
    }

    /** The values under one path, as those of the keys 1 and 1L. Of their fields with one name, the last counts. */
    private static final class Overlay extends Composite {
        private final Captured last;
        private final List<Place> all;

        private Overlay(Captured last, List<Place> all) {
            this.last = last;
            this.all = all;
        }

        static Place of(List<Place> all) {
            Place last = all.reversed().stream().filter(place -> place.role != Role.PASSAGE).findFirst()
                    .orElse(all.getLast());
            return new Place(last.name, last.role, last.owner, last.field, last.value, new Overlay(last.content, all));
        }

        @Override
        String text() {
            return last.text();
        }

        @Override
        Place[] places() {
            List<Place> places = new ArrayList<>();
            all.forEach(place -> places.addAll(Arrays.asList(place.content.places())));
            return sorted(places);
        }

        @Override
        boolean isSame(Captured other) {
            return false;
        }
    }
}
