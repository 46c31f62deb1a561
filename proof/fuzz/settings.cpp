// SPDX-License-Identifier: Apache-2.0
// A configuration file. A secret beside it must show nowhere, whatever the file says.
#include "claim.hpp"
#include "config/input/yaml.hpp"
#include "config/load.hpp"

#include <cstdint>
#include <string>

using namespace nebis;
using namespace nebis::config;

namespace {

const std::string secret = "canary-of-thirty-two-bytes-or-more";

void look_at(const Error& error) {
    claim(error.kind() == ErrorKind::misconfigured, "what can't be loaded is misconfigured");
    claim(error.text().find(secret) == std::string::npos, "an error shows no secret");
    claim(error.text().size() < 256 * 1024, "an error is bounded");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    if (text.find(secret) != text.npos) return 0;  // then it is none: a fault may quote what it is about
    std::vector<Diagnostic> faults;
    (void)read_yaml(text, "f.yaml", faults);
    for (const Diagnostic& fault : faults)
        claim(fault.at.source == "f.yaml" && fault.at.line > 0 && fault.at.column > 0 && !fault.what.empty(),
              "a fault has its place and its reason");

    LoadOptions options;
    options.sets = {"token.keys.canary.secret=" + secret};
    const auto settings = load_text(text, "f.yaml", options);
    if (!settings) {
        look_at(settings.error());
        return 0;
    }
    claim(faults.empty(), "what is no YAML of ours doesn't load");
    return 0;
}
