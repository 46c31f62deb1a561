// SPDX-License-Identifier: Apache-2.0
// A mark must last exactly as long as its exception: if it ended earlier, an effect could run twice, and if it ended
// later, it would apply to the next exception at that address. Standard C++ cannot watch the lifetime of an exception
// of unknown type. The Itanium C++ ABI (section 2.2.1) stores its destructor in a header before the object, so the mark
// replaces that destructor with one that removes the mark first.
#include "public/inner_failures.hpp"

#include "base/fork.hpp"

#include <cxxabi.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <map>
#include <optional>

namespace nebis::runtime {
namespace {

using ExceptionDestructor = void (*)(void*);

struct FailureMark {
    ExceptionDestructor destructor = nullptr;
    std::optional<std::size_t> operation;  ///< Hash of the operation whose handler threw it; empty if Nebis did.
    std::chrono::steady_clock::time_point ended;
};

struct FailureMarks {
    std::mutex mutex;
    std::map<void*, FailureMark> by_object;
};

void destroy_marked(void* object) {
    auto& marks = base::process_wide<FailureMarks>();
    std::unique_lock lock(marks.mutex);
    const ExceptionDestructor destructor = marks.by_object.extract(object).mapped().destructor;
    lock.unlock();
    if (destructor) destructor(object);
}

/// How far before an exception object its destructor is stored. Measured, because it differs between architectures.
std::ptrdiff_t destructor_offset() {
    const ExceptionDestructor wanted = destroy_marked;
    auto* const object = static_cast<char*>(abi::__cxa_allocate_exception(1));
    const void* const header = abi::__cxa_init_primary_exception(object, nullptr, wanted);
    std::ptrdiff_t offset = object - static_cast<const char*>(header);
    for (; offset > 0; offset -= static_cast<std::ptrdiff_t>(sizeof wanted)) {
        ExceptionDestructor found = nullptr;
        std::memcpy(&found, object - offset, sizeof found);
        if (found == wanted) break;
    }
    abi::__cxa_free_exception(object);
    if (offset <= 0) std::abort();  // not the ABI that this file was compiled for
    return offset;
}

/// The exception's mark, and whether it is new. The caller holds the mutex.
std::pair<FailureMark&, bool> mark_of(FailureMarks& marks, const std::exception_ptr& failure) {
    static const std::ptrdiff_t offset = destructor_offset();
    char* object = nullptr;
    static_assert(sizeof failure == sizeof object, "an exception_ptr holds the address of the exception object");
    std::memcpy(&object, static_cast<const void*>(&failure), sizeof object);
    const auto [place, added] = marks.by_object.try_emplace(object);
    if (added) {
        const ExceptionDestructor replacement = destroy_marked;
        std::memcpy(&place->second.destructor, object - offset, sizeof replacement);
        std::memcpy(object - offset, &replacement, sizeof replacement);
    }
    return {place->second, added};
}

}  // namespace

void mark_as_inner(const std::exception_ptr& failure) {
    auto& marks = base::process_wide<FailureMarks>();
    const std::lock_guard lock(marks.mutex);
    mark_of(marks, failure);
}

bool came_from_inner_call(const std::exception_ptr& failure, std::string_view operation,
                          std::chrono::steady_clock::time_point handler_started) noexcept {
    const std::size_t name = std::hash<std::string_view>()(operation);
    const auto now = std::chrono::steady_clock::now();
    auto& marks = base::process_wide<FailureMarks>();
    const std::lock_guard lock(marks.mutex);
    try {
        const auto [mark, added] = mark_of(marks, failure);
        if (!added && (mark.operation != name || mark.ended > handler_started)) return true;
        mark.operation = name;
        mark.ended = now;
        return false;
    } catch (const std::bad_alloc&) {
        return false;  // only a new mark needs memory
    }
}

}  // namespace nebis::runtime
