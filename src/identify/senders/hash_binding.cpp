// SPDX-License-Identifier: Apache-2.0
#include "identify/senders/hash_binding.hpp"

#include "base/digest.hpp"
#include "identify/senders/field_marks.hpp"

#include <algorithm>

namespace nebis::identify {

HashBinding::Binding HashBinding::of(const Request& request) const {
    const FieldSelection selection({.finds_credentials = finds_credentials,
                                    .header = header,
                                    .cookie = cookie,
                                    .named_may_be_shared = named_may_be_shared,
                                    .unbound = unbound},
                                   request.headers);
    std::string text;
    text.reserve(256);
    base::append_framed(text, secret);  // the digest is cut in half, so a secret prefix serves as its key
    // The caller's own digest would include the cookies that change.
    base::append_framed(text, selection.takes_all_cookies() ? std::string_view() : request.binding);
    const std::string host = selection.host();
    base::append_framed(text, host);
    append_fields(text, selection.fields());
    FieldMarks marks(secret);
    marks.add(FieldKind::header, "Host", host);
    marks.add(selection.fields());
    if (!request.binding.empty() && (!header.empty() || !cookie.empty()))
        marks.add(FieldKind::caller, "credential", request.binding);
    Binding binding{{}, finds_credentials && !selection.recognizes_user(), marks.take(), selection.ignored_cookies()};
    std::copy_n(base::sha256(text).begin(), binding.digest.size(), binding.digest.begin());
    return binding;
}

}  // namespace nebis::identify
