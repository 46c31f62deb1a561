// SPDX-License-Identifier: Apache-2.0
#include "diary.hpp"

#include "base/per_thread.hpp"

#include <fcntl.h>
#include <sys/uio.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <system_error>

namespace nebis::torture {
namespace {

using InHand = PerThread<std::string>;

iovec part(std::string_view text) { return {const_cast<char*>(text.data()), text.size()}; }

}  // namespace

Diary::Diary(const std::string& file) : file_(::open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644)) {
    if (file_ < 0) throw std::system_error(errno, std::generic_category(), file);
    enter(" born", "\n");
}

void Diary::holds(const Execution& execution) const {
    std::string& in_hand = InHand::get();
    in_hand = " " + std::to_string(execution.fencing_token()) + " " + execution.trace_id() + "\n";
    enter(" holds", in_hand);
}

void Diary::over() const {
    std::string* const in_hand = InHand::there();
    if (!in_hand || in_hand->empty()) return;  // the transaction never came to hold anything
    enter(" over", *in_hand);
    in_hand->clear();
}

/// Without memory, which an instance may have none of.
void Diary::enter(std::string_view what, std::string_view whose) const {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    std::array<char, 24> digits{'\t'};  // see NewLines
    const auto end = std::to_chars(digits.data() + 1, digits.data() + digits.size(),
                                   std::chrono::duration_cast<std::chrono::microseconds>(now).count());
    const std::array line{part({digits.data(), end.ptr}), part(what), part(whose)};
    const std::size_t size = line[0].iov_len + line[1].iov_len + line[2].iov_len;
    if (::writev(file_, line.data(), line.size()) != static_cast<ssize_t>(size)) std::abort();
}

}  // namespace nebis::torture
