// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/zip.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace nebis::bulk {

/// A start tag. Names have no namespace prefix.
struct XmlTag {
    std::string_view name;
    const char** attributes;

    /// Empty if it is absent.
    std::string_view operator[](std::string_view attribute) const;
};

using XmlStart = std::function<Result<void>(const XmlTag& tag)>;
/// `text` is the character data since the last tag.
using XmlEnd = std::function<Result<void>(std::string_view name, const std::string& text)>;

/// Reports the tags of a document. Either function may be empty. **Errors**: theirs, and `rejected_input` "invalid"
/// for broken XML or a DTD.
Result<void> walk_xml(const ZipEntry& part, const XmlStart& start, const XmlEnd& end = {});

}  // namespace nebis::bulk
