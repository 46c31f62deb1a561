// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/zip.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace nebis::bulk {

/// Of one text. A spreadsheet keeps 32,767 characters in a cell.
inline constexpr std::size_t max_xml_text_bytes = std::size_t{1} << 20;
Error xml_text_is_too_long();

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

/// Reports the tags of a document while it is unpacked. Either function may be empty. **Errors**: theirs, and
/// `rejected_input` "invalid" for broken XML or a DTD. It throws `std::bad_alloc` if memory is short.
Result<void> walk_xml(const ZipEntry& part, const XmlStart& start, const XmlEnd& end = {});

}  // namespace nebis::bulk
