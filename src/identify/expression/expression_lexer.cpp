// SPDX-License-Identifier: Apache-2.0
#include "identify/expression/expression_lexer.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <iterator>

namespace nebis::identify {
namespace {

constexpr bool begins_name(char c) noexcept { return base::is_alpha(c) || c == '_' || c == '$' || (c & 0x80) != 0; }
constexpr bool continues_name(char c) noexcept { return begins_name(c) || base::is_digit(c); }

}  // namespace

void fail(std::size_t offset, std::string message, std::string hint) {
    throw ExpressionFailure{{offset, std::move(message), std::move(hint)}};
}

Token Lexer::next() {
    while (at_ < text_.size() && base::is_blank(text_[at_])) ++at_;
    Token token;
    token.begin = at_;
    if (at_ < text_.size()) read(token);
    token.end = at_;
    return token;
}

void Lexer::read(Token& token) {
    const char c = text_[at_];
    if (c == '\'' || c == '"') {
        token.kind = Token::Kind::string;
        read_string(token, c);
    } else if (base::is_digit(c)) {
        token.kind = Token::Kind::number;
        read_number(token);
    } else if (begins_name(c)) {
        token.kind = Token::Kind::name;
        while (at_ < text_.size() && continues_name(text_[at_])) token.text.push_back(text_[at_++]);
    } else {
        token.kind = Token::Kind::symbol;
        read_symbol(token);
    }
}

void Lexer::read_string(Token& token, char quote) {
    for (++at_; at_ < text_.size(); ++at_) {
        if (text_[at_] == quote) {
            ++at_;
            if (at_ >= text_.size() || text_[at_] != quote) return;  // a doubled quote is a literal quote
        }
        token.text.push_back(text_[at_]);
    }
    fail(token.begin, "unterminated string", "close it with the same quote; write a quote inside a string twice");
}

void Lexer::read_number(Token& token) {
    while (at_ < text_.size() && base::is_digit(text_[at_])) ++at_;
    if (at_ + 1 < text_.size() && text_[at_] == '.' && base::is_digit(text_[at_ + 1])) {
        for (++at_; at_ < text_.size() && base::is_digit(text_[at_]);) ++at_;
    }
    if (at_ < text_.size() && continues_name(text_[at_]))
        fail(token.begin, "a number is followed by letters", "put text in quotes");
    token.text = text_.substr(token.begin, at_ - token.begin);
}

void Lexer::read_symbol(Token& token) {
    static constexpr std::string_view symbols[] = {"?.", "?:", "==", "!=", "<=", ">=", "&&", "||", "#", ".", "[", "]",
                                                   "(",  ")",  "+",  "-",  "?",  ":",  ",",  "<",  ">", "!", "}"};
    const std::string_view rest = text_.substr(at_);
    const auto* symbol =
        std::find_if(std::begin(symbols), std::end(symbols), [&](std::string_view s) { return rest.starts_with(s); });
    if (symbol == std::end(symbols)) {
        if (rest.front() == '=') fail(at_, "unexpected =", "write == to compare");
        if (rest.front() == '*' || rest.front() == '/' || rest.front() == '%')
            fail(at_, "key expressions do not support arithmetic");
        fail(at_, "unexpected character");
    }
    token.text = *symbol;
    at_ += symbol->size();
}

}  // namespace nebis::identify
