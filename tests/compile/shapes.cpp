// SPDX-License-Identifier: Apache-2.0
// Compiles as it is, with the compiler's extensions on. With one of the macros, the only error must be our sentence.
#include "nebis/describe.hpp"
#include "nebis/nebis.hpp"

#include <map>
#include <string_view>
#include <vector>

struct Opaque {};

struct View {
    std::string_view text;
};
BOOST_DESCRIBE_STRUCT(View, (), (text))

#ifdef MEMBER_LEFT_OUT
struct Transfer {
    long from, to;
};
BOOST_DESCRIBE_STRUCT(Transfer, (), (from))
struct Statement {
    std::vector<Transfer> transfers;
};
BOOST_DESCRIBE_STRUCT(Statement, (), (transfers))
const std::string stored = nebis::Codec<Statement>::encode({});
#endif

struct Holder {
    std::map<int, std::vector<Opaque>> values;
};
BOOST_DESCRIBE_STRUCT(Holder, (), (values))

template <class Function>
void wrap_and_call(const nebis::Engine& engine, Function function, auto argument) {
    (void)engine.idempotent({.operation = "call", .key = "#argument"}, nebis::args("argument"), function)(argument);
}

void wrap(const nebis::Engine& engine) {
#ifndef __STRICT_ANSI__
    __extension__ using Wide = __int128;
    wrap_and_call(
        engine, [](Wide wide) { return wide; }, Wide(1));
#endif
    wrap_and_call(
        engine, [](View& view) { return view.text.size(); }, View());
#ifdef NESTED_ARGUMENT
    wrap_and_call(
        engine, [](const Holder&) {}, Holder());
#endif
#ifdef VIEW_IN_RESULT
    wrap_and_call(
        engine, [](int) { return View(); }, 1);
#endif
}
