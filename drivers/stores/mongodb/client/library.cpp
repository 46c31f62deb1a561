// SPDX-License-Identifier: Apache-2.0
#include "client/library.hpp"

#include "client/call_scope.hpp"
#include "client/errors.hpp"

#include <dlfcn.h>

namespace nebis::mongodb {
namespace {

Library loaded_functions;

/// The default handler prints debug messages on stdout, and its warnings can quote a URL.
void filter_log(mongoc_log_level_t level, const char* domain, const char* message, void*) {
    if (level <= MONGOC_LOG_LEVEL_WARNING && !CallScope::active())
        lib().mongoc_log_default_handler(level, domain, message, nullptr);
}

Error library_missing(const char* detail) {
    return setup_error("library", "the MongoDB store needs libmongoc 1.23, a later 1.x, or 2.x",
                       "install it; Debian's package is libmongoc-1.0-0", detail);
}

Result<void> load_functions() {
    void* handle = ::dlopen("libmongoc-1.0.so.0", RTLD_NOW | RTLD_LOCAL);
    if (!handle) handle = ::dlopen("libmongoc2.so.2", RTLD_NOW | RTLD_LOCAL);
    if (!handle) return library_missing(::dlerror());
    const char* missing = nullptr;
    const auto find = [&]<class Function>(Function& function, const char* name) {
        function = reinterpret_cast<Function>(::dlsym(handle, name));
        if (!function) missing = name;
    };
#define NEBIS_MONGOC_FIND(name) find(loaded_functions.name, #name);
    NEBIS_MONGOC_FUNCTIONS(NEBIS_MONGOC_FIND)
#undef NEBIS_MONGOC_FIND
    if (missing) return library_missing(missing);
    if (!lib().mongoc_check_version(1, 23, 0)) return library_missing(lib().mongoc_get_version());
    lib().mongoc_init();
    lib().mongoc_log_set_handler(&filter_log, nullptr);
    return {};
}

}  // namespace

Result<void> load_library() {
    static const Result<void> result = load_functions();
    return result;
}

const Library& lib() noexcept { return loaded_functions; }

}  // namespace nebis::mongodb
