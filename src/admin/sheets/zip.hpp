// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::bulk {

/// Of all entries together, including those of a workbook inside an archive. A workbook's XML is several times the size
/// of its text.
inline constexpr std::size_t max_unpacked_bytes = std::size_t{128} << 20;

struct ZipEntry {
    std::string name;  ///< UTF-8
    std::string bytes;
};

inline bool is_zip(std::string_view bytes) {
    return bytes.starts_with("PK\x03\x04") || bytes.starts_with("PK\x05\x06");
}

/// Unpacks the files of an archive in memory, and subtracts their sizes from `budget`. It checks the declared sizes
/// before it unpacks anything. **Errors**: `rejected_input` "invalid".
Result<std::vector<ZipEntry>> unzip(std::string_view archive, std::size_t& budget);

}  // namespace nebis::bulk
