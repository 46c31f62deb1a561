// SPDX-License-Identifier: Apache-2.0
#include "identify/body/content_encoding.hpp"

#include "base/ascii.hpp"

#include <zlib.h>

#include <array>
#include <limits>
#include <memory>
#include <new>

namespace nebis::identify {
namespace {

// zlib selects the wrapper of the stream by its window size.
constexpr int gzip_stream = MAX_WBITS + 16;
constexpr int zlib_stream = MAX_WBITS;
constexpr int bare_stream = -MAX_WBITS;

std::optional<std::string> inflated(std::string_view bytes, int format, std::size_t max_bytes) {
    if (bytes.size() > std::numeric_limits<uInt>::max()) return std::nullopt;
    z_stream stream{};
    // A lack of memory must not look like damaged data: the retry would get another hash.
    if (inflateInit2(&stream, format) != Z_OK) throw std::bad_alloc();
    const std::unique_ptr<z_stream, int (*)(z_stream*)> closer(&stream, inflateEnd);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream.avail_in = static_cast<uInt>(bytes.size());

    std::string out;
    std::array<char, 8192> chunk;
    while (true) {
        stream.next_out = reinterpret_cast<Bytef*>(chunk.data());
        stream.avail_out = chunk.size();
        const int status = inflate(&stream, Z_NO_FLUSH);
        if (status == Z_MEM_ERROR) throw std::bad_alloc();
        const std::size_t produced = chunk.size() - stream.avail_out;
        if ((status != Z_OK && status != Z_STREAM_END) || produced > max_bytes - out.size()) return std::nullopt;
        out.append(chunk.data(), produced);
        if (status == Z_OK) continue;
        if (stream.avail_in == 0) return out;
        // A gzip body may consist of several members.
        if (format != gzip_stream || inflateReset(&stream) != Z_OK) return std::nullopt;
    }
}

}  // namespace

std::optional<std::string> gunzipped(std::string_view bytes, std::size_t max_bytes) {
    return inflated(bytes, gzip_stream, max_bytes);
}

std::optional<std::string> inflated_without_wrapper(std::string_view bytes, std::size_t max_bytes) {
    return inflated(bytes, bare_stream, max_bytes);
}

std::optional<std::string> decoded_body(const Request& request, std::size_t max_bytes) {
    const auto header = request.header("Content-Encoding");
    if (!header || *header == nullptr) return std::nullopt;
    const std::string_view encoding = base::trim(**header);
    if (base::equal_ignoring_case(encoding, "gzip") || base::equal_ignoring_case(encoding, "x-gzip"))
        return gunzipped(request.body, max_bytes);
    if (!base::equal_ignoring_case(encoding, "deflate")) return std::nullopt;
    // Some clients send "deflate" without the zlib wrapper that RFC 9110 requires.
    auto wrapped = inflated(request.body, zlib_stream, max_bytes);
    return wrapped ? wrapped : inflated_without_wrapper(request.body, max_bytes);
}

}  // namespace nebis::identify
