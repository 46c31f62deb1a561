// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::bulk {

/// Of all entries together, including those of a workbook inside an archive. A workbook's XML is several times the size
/// of its text.
inline constexpr std::size_t max_unpacked_bytes = std::size_t{128} << 20;

/// A file in an archive, to whose bytes it refers. **Errors**: `rejected_input` "invalid" for damaged data.
struct ZipEntry {
    using Sink = std::function<Result<void>(std::string_view piece)>;

    std::string name;      ///< UTF-8
    std::size_t size = 0;  ///< after unpacking
    /// Unpacks it in small pieces, and stops at the first error of the sink. The checksum is compared at the end.
    std::function<Result<void>(const Sink&)> read;

    Result<std::string> whole() const;
};

inline bool is_zip(std::string_view bytes) {
    return bytes.starts_with("PK\x03\x04") || bytes.starts_with("PK\x05\x06");
}

/// Lists the files of an archive, and subtracts their declared sizes from `budget`.
/// **Errors**: `rejected_input` "invalid".
Result<std::vector<ZipEntry>> list_zip(std::string_view archive, std::size_t& budget);

}  // namespace nebis::bulk
