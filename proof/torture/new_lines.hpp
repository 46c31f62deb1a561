// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <fstream>
#include <string>
#include <utility>

namespace nebis::torture {

/// A file that somebody else appends to, read line by line, each once. A writer that may be killed begins each line
/// with a tab: the kill can cut a write short, and the text before a line's last tab is such a fragment.
class NewLines {
public:
    explicit NewLines(std::string file) : file_(std::move(file)) {}

    template <class Take>
    void each(Take take) {
        std::ifstream file(file_);
        file.seekg(static_cast<std::streamoff>(read_));
        std::string line;
        while (std::getline(file, line)) {
            if (file.eof()) break;  // a line that isn't whole yet
            read_ += line.size() + 1;
            take(line.substr(line.rfind('\t') + 1));
        }
    }

private:
    std::string file_;
    std::size_t read_ = 0;
};

}  // namespace nebis::torture
