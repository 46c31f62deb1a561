// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "path.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// HTTP/1.1 checks (RFC 9112) that the parser does not make. They refuse all syntax that lets proxies and servers
/// disagree about where a request ends (request smuggling).
namespace nebis::http {

/// Why a request is refused at the protocol level: the word of a problem type and a description.
struct Fault {
    std::string_view word;
    std::string detail;
};

/// The parser cannot store a longer header or trailer line.
constexpr std::size_t max_field_line = 65'000;

struct HeadLimits {
    std::size_t max_bytes = 16 * 1024;
    std::size_t max_lines = 100;
    std::size_t max_target = 8 * 1024;
};

/// Finds the end of a request head as bytes arrive, before the parser sees them. Refuses what parsers interpret in
/// different ways: bare LF and CR, folded lines, whitespace before the first header, and NUL.
class HeadScanner {
public:
    explicit HeadScanner(const HeadLimits& limits) : limits_(limits) {}

    struct Incomplete {};
    /// The size_t is the length of the head, including its empty line.
    using Found = std::variant<Incomplete, std::size_t, Fault>;
    /// `bytes` is everything received since the head began, including the bytes of earlier calls.
    Found scan(std::string_view bytes);

private:
    HeadLimits limits_;
    std::size_t line_start_ = 0;
    std::size_t seen_ = 0;   ///< Bytes already scanned.
    std::size_t lines_ = 0;  ///< Number of complete lines.
};

/// A head as the parser read it.
struct Head {
    std::string_view method;  ///< empty when unknown
    std::string_view target;
    unsigned version = 11;
    const std::vector<Header>* headers = nullptr;
};

struct HeadFacts {
    Target target;
    std::optional<std::uint64_t> content_length;
    bool chunked = false;
    bool expects_continue = false;
    std::string content_type;
};

/// Validates the head. Returns the fault to report if it is invalid.
std::variant<HeadFacts, Fault> check_head(const Head& head);

/// Status line and headers up to the empty line. `Date`, `Content-Length` and `Connection` are written here.
/// `memory` is a buffer to reuse.
std::string response_head(const Response& response, bool keep_alive, unsigned version, std::string memory = {});

/// Whether a response of that status to that method has a body on the wire.
bool has_body(int status, std::string_view method) noexcept;

}  // namespace nebis::http
