// SPDX-License-Identifier: Apache-2.0
#include "payload/spill_files.hpp"

#include "base/digest.hpp"
#include "base/platform/files.hpp"
#include "payload/response_format.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

namespace nebis::payload {
namespace {

using std::chrono::milliseconds;

constexpr std::string_view mark = "nebis-file 1 ";  // then the file's name, its length, its digest
constexpr std::chrono::hours slack{2};
constexpr std::chrono::minutes count_is_good_for{1};
constexpr std::size_t time_digits = 16, chance_bytes = 16, name_size = time_digits + 1 + 2 * chance_bytes;
constexpr std::size_t seal_adds_at_most = 256;

Error trouble_with(const std::string& path, std::error_code error) {
    return Error(ErrorKind::unavailable, "a file operation in spill.folder failed", path + ": " + error.message())
        .with_code("answer-file");
}

Error damaged() {
    return Error(ErrorKind::corrupt, "the spill file of a large response is damaged").with_code("answer-file");
}

std::string hex_of_chance() {
    std::array<unsigned char, chance_bytes> chance{};
    return base::fill_random(chance) ? base::to_hex(chance) : std::string();
}

bool is_hex(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

/// The file name, "<expiry>-<random>" in hex. A file that is still being written has an additional suffix.
std::string name_until(SpillFiles::Wall until, const std::string& chance) {
    std::array<char, time_digits + 1> digits{};
    const auto millis = std::chrono::duration_cast<milliseconds>(until.time_since_epoch()).count();
    (void)std::snprintf(digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(millis));
    return std::string(digits.data()) + "-" + chance;
}

/// The expiry time in a file name, or nothing if this is not the name of a spill file.
std::optional<SpillFiles::Wall> until_of(std::string_view name) {
    if (name.size() < name_size || name[time_digits] != '-' || !is_hex(name.substr(0, time_digits))) return {};
    std::int64_t millis = 0;
    std::from_chars(name.data(), name.data() + time_digits, millis, 16);
    return SpillFiles::Wall(milliseconds(millis));
}

Result<std::string> bytes_of(const std::string& path, std::size_t longest) {
    auto file = platform::read_file(path, longest, platform::Links::refuse);
    if (!file.error) return std::move(file.bytes);
    if (file.error == std::errc::is_a_directory || file.error == std::errc::not_supported ||
        file.error == std::errc::file_too_large)
        return damaged();
    return trouble_with(path, file.error);
}

}  // namespace

/// The reference to a file that is stored in a tombstone.
struct SpillFiles::Place {
    std::string name;
    std::size_t size = 0;
    std::string digest;  ///< of the encoded response, before sealing

    static std::optional<Place> in(const Response& kept) {
        if (!is_spilled(kept)) return {};
        const std::string_view text = std::string_view(kept.body).substr(mark.size());
        const std::size_t first = text.find(' '), second = text.find(' ', first + 1);
        if (first != name_size || second == std::string_view::npos) return {};
        Place place{std::string(text.substr(0, first)), 0, std::string(text.substr(second + 1))};
        const char* const end = text.data() + second;
        const auto read = std::from_chars(text.data() + first + 1, end, place.size);
        // Validate the name, so that it cannot point outside the folder.
        if (read.ptr != end || !until_of(place.name) || !is_hex(place.name.substr(time_digits + 1))) return {};
        return place;
    }
    std::string text() const { return std::string(mark) + name + " " + std::to_string(size) + " " + digest; }
};

bool is_spilled(const Response& kept) noexcept { return kept.tombstone && kept.body.starts_with(mark); }

void SpillFiles::tell(const Error& error) const {
    if (trouble_) trouble_(error);
}

Result<void> SpillFiles::verify() const {
    if (folder_.empty() || platform::is_writable_folder(folder_)) return {};
    return Error(ErrorKind::misconfigured, "the spill folder is not writable", folder_,
                 "spill.folder must name a folder that every instance can read and write")
        .with_code("answer-folder");
}

bool SpillFiles::full() {
    const std::lock_guard lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (counted_ == std::chrono::steady_clock::time_point() || now - counted_ >= count_is_good_for) {
        counted_ = now;
        files_ = 0;
        std::error_code error;
        for (std::filesystem::directory_iterator one(platform::native_path(folder_), error), end;
             !error && one != end && files_ < files_max_; one.increment(error))
            ++files_;
    }
    if (files_ >= files_max_) return true;
    ++files_;
    return false;
}

Result<void> SpillFiles::write(const std::string& name, std::string_view bytes) const {
    const std::string whole = path(name), part = whole + "." + hex_of_chance();
    std::error_code error = platform::write_new_file(part, bytes);
    if (!error) error = platform::rename_durably(part, whole);
    if (!error) return {};
    (void)platform::remove_file(part);
    return trouble_with(part, error);
}

Response SpillFiles::keep(const Response& answer, milliseconds retention) {
    Response kept{answer.status, {}, {}, true};
    const std::string chance = hex_of_chance();
    if (folder_.empty() || chance.empty()) return kept;
    if (full()) {
        tell(Error(ErrorKind::overloaded, "the spill folder is full", folder_, "raise spill.files-max")
                 .with_code("answer-file"));
        return kept;
    }
    const std::string bytes = encode_response(answer);
    const Place place{name_until(std::chrono::system_clock::now() + retention + slack, chance), bytes.size(),
                      base::to_hex(base::sha256(bytes))};
    const auto sealed = sealing_->on() ? sealing_->seal_file(bytes, place.name) : Result<std::string>(bytes);
    const auto written = sealed ? write(place.name, *sealed) : Result<void>(sealed.error());
    if (written)
        kept.body = place.text();
    else
        tell(written.error());
    return kept;
}

Result<Response> SpillFiles::read(const Place& place) const {
    const auto bytes = bytes_of(path(place.name), place.size + seal_adds_at_most);
    if (!bytes) return bytes.error();
    const auto plain = sealing_->open_file(*bytes, place.name);
    if (!plain) return plain.error();
    if (plain->size() != place.size || base::to_hex(base::sha256(*plain)) != place.digest) return damaged();
    return decode_response(*plain);
}

Response SpillFiles::whole(const Response& kept) const {
    const auto place = Place::in(kept);
    if (place && !folder_.empty()) {
        auto answer = read(*place);
        if (answer) return *std::move(answer);
        tell(answer.error());
    }
    return Response{kept.status, {}, {}, true};
}

bool SpillFiles::drop(const Response& kept) const {
    const auto place = Place::in(kept);
    if (!place) return true;
    if (folder_.empty()) return false;
    const std::error_code error = platform::remove_file(path(place->name));
    return !error || error == std::errc::no_such_file_or_directory;
}

Result<bool> SpillFiles::reseal(const Response& kept) const {
    const auto place = Place::in(kept);
    if (!place) return true;
    if (folder_.empty()) return false;
    if (std::error_code error; !std::filesystem::exists(platform::native_path(path(place->name)), error) && !error)
        return true;
    const auto bytes = bytes_of(path(place->name), place->size + seal_adds_at_most);
    if (!bytes && bytes.error().kind() == ErrorKind::corrupt) return false;
    if (!bytes) return bytes.error();
    if (!sealing_->outdated_file(*bytes)) return true;
    const auto plain = sealing_->open_file(*bytes, place->name);
    if (!plain) return false;
    const auto sealed = sealing_->seal_file(*plain, place->name);
    if (!sealed) return sealed.error();
    if (auto written = write(place->name, *sealed); !written) return std::move(written).error();
    return true;
}

std::size_t SpillFiles::clean(std::size_t limit, Wall now) const {
    std::size_t gone = 0;
    if (folder_.empty()) return gone;
    std::error_code error;
    for (std::filesystem::directory_iterator one(platform::native_path(folder_), error), end;
         !error && one != end && gone < limit; one.increment(error)) {
        const std::string name = platform::path_text(one->path().filename());
        const auto until = until_of(name);
        if (until && *until <= now && !platform::remove_file(path(name))) ++gone;
    }
    return gone;
}

}  // namespace nebis::payload
