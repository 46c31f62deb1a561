// SPDX-License-Identifier: Apache-2.0
#include "codec.hpp"

#include <charconv>
#include <utility>

namespace nebis::postgres {
namespace {

constexpr std::size_t array_header = 20;

void put(std::string& into, std::uint64_t number, int width) {
    for (int shift = (width - 1) * 8; shift >= 0; shift -= 8) into.push_back(static_cast<char>(number >> shift & 0xFF));
}

}  // namespace

Array::Array(Oid element) : bytes_(array_header, '\0'), element_(element) {}

void Array::add(std::string_view bytes) {
    put(bytes_, bytes.size(), 4);
    bytes_.append(bytes);
    ++count_;
}
void Array::add(std::int64_t number) {
    put(bytes_, 8, 4);
    put(bytes_, static_cast<std::uint64_t>(number), 8);
    ++count_;
}
void Array::add_null() {
    put(bytes_, 0xFFFFFFFF, 4);
    ++count_;
    has_null_ = true;
}
std::string Array::take() {
    std::string header;
    put(header, 1, 4);  // dimensions
    put(header, has_null_ ? 1 : 0, 4);
    put(header, element_, 4);
    put(header, count_, 4);
    put(header, 1, 4);  // the first index
    bytes_.replace(0, array_header, header);
    return std::move(bytes_);
}

void Params::add(std::int64_t number) {
    std::string bytes;
    put(bytes, static_cast<std::uint64_t>(number), 8);
    values_.push_back(std::move(bytes));
}

std::string_view Rows::bytes(int row, int column) const noexcept {
    return {PQgetvalue(result_.get(), row, column), static_cast<std::size_t>(PQgetlength(result_.get(), row, column))};
}

std::int64_t Rows::number(int row, int column) const noexcept {
    const auto text = bytes(row, column);
    if (text.size() != 8) return 0;
    std::uint64_t number = 0;
    for (const char c : text) number = number << 8 | static_cast<unsigned char>(c);
    return static_cast<std::int64_t>(number);
}

std::int64_t number_in(std::string_view text) noexcept {
    std::int64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

}  // namespace nebis::postgres
