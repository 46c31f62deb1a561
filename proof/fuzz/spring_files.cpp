// SPDX-License-Identifier: Apache-2.0
// Each input is read as a Spring service's YAML file, as its properties file, as a connection URL and as a time zone.
#include "claim.hpp"
#include "config/input/url.hpp"
#include "config/schedule/time_zone.hpp"
#include "config/spring/properties.hpp"

#include <cstdint>

using namespace nebis::config;

namespace {

void as_file(std::string_view text, const std::string& file) {
    std::vector<Diagnostic> faults;
    const auto documents = spring::read_documents(text, file, faults);
    claim(faults.empty() != documents.empty(), "a file is read or refused");
    spring::Properties properties(faults);
    for (const spring::Document& document : documents) properties.add(document);
    for (const spring::Property& property : properties.all()) {
        claim(properties.find(property.name) != nullptr, "a property is found by its name");
        (void)properties.resolve(property);
    }
    for (const Diagnostic& fault : faults)
        claim(fault.at.source == file && !fault.what.empty(), "an error names its file and its cause");
}

void as_url(std::string_view text) {
    const auto parsed = parse_connection_url(text);
    if (const auto* url = std::get_if<ConnectionUrl>(&parsed))
        for (const Endpoint& endpoint : url->endpoints)
            claim(endpoint.port.empty() || is_port(endpoint.port), "a URL's ports are valid");
}

void as_time_zone(std::string_view text) {
    const auto zone = TimeZone::parse(text);
    const std::chrono::sys_seconds time{std::chrono::days(20'000)};
    claim(!zone || zone->first_moment(zone->to_local(time)) <= time, "a local time is found again");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    as_file(text, "application.yml");
    as_file(text, "application.properties");
    as_url(text);
    as_time_zone(text);
    return 0;
}
