// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "identify/body/canonical.hpp"
#include "nebis/describe.hpp"

#include <boost/json/parse.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// The work that grows with the size of a request or a result, on one thread.
namespace nebis::bench {
namespace {

struct InvoiceLine {
    std::string sku;
    std::string title;
    int quantity = 0;
    std::int64_t cents = 0;
    std::vector<std::string> tags;
};
BOOST_DESCRIBE_STRUCT(InvoiceLine, (), (sku, title, quantity, cents, tags))

struct LargeInvoice {
    std::string customer;
    std::vector<InvoiceLine> lines;
};
BOOST_DESCRIBE_STRUCT(LargeInvoice, (), (customer, lines))

/// A line has about 100 bytes.
std::string invoice_json(int lines) {
    LargeInvoice invoice{"customer-1", {}};
    for (int i = 0; i < lines; ++i) {
        const std::string number = std::to_string(i);
        invoice.lines.push_back({"SKU-" + number, "Product number " + number, 1 + i % 9, 199 + i, {"gift", "eu"}});
    }
    return Codec<LargeInvoice>::encode(invoice);
}

/// Repeats `work`, which returns false if it has failed, until it has covered `total` bytes.
template <class Work>
double nanos_per_byte(std::size_t total, std::size_t bytes, const Work& work) {
    const auto start = Clock::now();
    std::size_t done = 0;
    for (; done < total; done += bytes)
        if (!work()) give_up("a large input was refused");
    return seconds_since(start) * 1e9 / static_cast<double>(done);
}

}  // namespace

void large_inputs(Context& context) {
    const std::size_t total = context.count(20'000'000);
    const identify::NoiseFilter no_noise;
    const auto hashing = [&](int lines) {
        return [&, request = Request{.content_type = "application/json", .body = invoice_json(lines)}] {
            return nanos_per_byte(total, request.body.size(), [&] {
                return identify::hash_request(request, no_noise, {.max_bytes = request.body.size()}).has_value();
            });
        };
    };
    const std::string stored = invoice_json(10'000);
    const auto parse = [&] { return boost::json::parse(stored).is_object(); };
    const auto decode = [&] { return Codec<LargeInvoice>::decode(stored).has_value(); };
    const auto figures = context.interleave({
        {"hashing 100 KB of JSON", "ns/byte", hashing(1'000)},
        {"hashing 1 MB of JSON", "ns/byte", hashing(10'000)},
        {"parsing a result of 1 MB", "ns/byte", [&] { return nanos_per_byte(total, stored.size(), parse); }},
        {"decoding it for a replay", "ns/byte", [&] { return nanos_per_byte(total, stored.size(), decode); }},
    });
    context.at_most("large-json-to-small", ratio(figures[1], figures[0]), {.aim = 1.25});
    context.at_most("large-result-to-parse", ratio(figures[3], figures[2]), {.aim = 1.5});
}

}  // namespace nebis::bench
