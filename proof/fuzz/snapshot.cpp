// SPDX-License-Identifier: Apache-2.0
// Bytes where a record's answer should be. The first byte chooses: the rest as it is, or with the checksum that lets it
// pass on to the parser.
#include "claim.hpp"
#include "payload/response_format.hpp"

#include <boost/crc.hpp>

#include <cstdint>
#include <string>

using namespace nebis;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) return 0;
    std::string blob(reinterpret_cast<const char*>(data) + 1, size - 1);
    if ((data[0] & 1) != 0) {
        blob.insert(0, "\xE7\x01");
        boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc;
        crc.process_bytes(blob.data(), blob.size());
        for (int shift = 0; shift < 32; shift += 8) blob.push_back(static_cast<char>(crc.checksum() >> shift));
    }
    const auto response = payload::decode_response(blob);
    if (!response) {
        claim(response.error().kind() == ErrorKind::corrupt, "what can't be read is corrupt");
        claim(response.error().code() == "snapshot-damaged", "a refusal has its code");
        return 0;
    }
    const auto again = payload::decode_response(payload::encode_response(*response));
    claim(again && *again == *response, "an answer is the same after it was kept once more");
    return 0;
}
