// SPDX-License-Identifier: Apache-2.0
#include "identify/body/xml.hpp"

#include "base/ascii.hpp"

#include <expat.h>

#include <algorithm>
#include <exception>
#include <limits>
#include <memory>
#include <new>
#include <string>
#include <vector>

namespace nebis::identify {
namespace {

std::string position_of(XML_Parser parser) {
#if XML_MAJOR_VERSION * 100 + XML_MINOR_VERSION >= 209
    const auto line = XML_GetCurrentLineNumber64(parser), column = XML_GetCurrentColumnNumber64(parser);
#else
    const auto line = XML_GetCurrentLineNumber(parser), column = XML_GetCurrentColumnNumber(parser);
#endif
    return "line " + std::to_string(line) + ", column " + std::to_string(column + 1);
}

/// Receives Expat's events and writes them to a tape.
class XmlReader {
public:
    XmlReader(JsonTape& tape, std::size_t max_depth) : tape_(tape), max_depth_(max_depth) {
        if (!parser_) throw std::bad_alloc();
        XML_SetUserData(parser_.get(), this);
        XML_SetElementHandler(
            parser_.get(),
            [](void* self, const char* name, const char** attributes) {
                guarded(self, [&](XmlReader& reader) { reader.open(name, attributes); });
            },
            [](void* self, const char*) { guarded(self, [](XmlReader& reader) { reader.close(); }); });
        XML_SetCharacterDataHandler(parser_.get(), [](void* self, const char* text, int size) {
            guarded(self, [&](XmlReader& reader) { reader.text_.append(text, static_cast<std::size_t>(size)); });
        });
        XML_SetStartDoctypeDeclHandler(parser_.get(), [](void* self, const char*, const char*, const char*, int) {
            static_cast<XmlReader*>(self)->stop("a DOCTYPE is not allowed");
        });
    }

    Result<void> read(std::string_view body) {
        const auto status = XML_Parse(parser_.get(), body.data(), static_cast<int>(body.size()), XML_TRUE);
        if (thrown_) std::rethrow_exception(thrown_);
        if (status == XML_STATUS_OK) return {};
        const XML_Error code = XML_GetErrorCode(parser_.get());
        if (code == XML_ERROR_NO_MEMORY) throw std::bad_alloc();
        return Error(ErrorKind::rejected_input, "the body is not readable XML at " + position_of(parser_.get()) + ": " +
                                                    (stopped_ ? stopped_ : XML_ErrorString(code)))
            .with_code("body-invalid");
    }

private:
    /// No exception may pass through Expat, which also sends a few more events after it was stopped.
    template <class Step>
    static void guarded(void* self, const Step& step) noexcept {
        auto& reader = *static_cast<XmlReader*>(self);
        if (reader.stopped_) return;
        try {
            step(reader);
        } catch (...) {
            reader.thrown_ = std::current_exception();
            reader.stop("internal error");
        }
    }
    void stop(const char* why) noexcept {
        stopped_ = why;
        XML_StopParser(parser_.get(), XML_FALSE);
    }

    static std::string_view local_name(std::string_view name) { return name.substr(name.rfind(':') + 1); }

    void open(std::string_view name, const char** attributes) {
        if (open_.size() >= max_depth_) return stop("elements are nested too deeply");
        open_.push_back(tape_.open_object(tape_.keep(local_name(name))));
        for (; *attributes != nullptr; attributes += 2) {
            const std::string_view member = tape_.keep("@" + std::string(local_name(attributes[0])));
            tape_.add(JsonKind::string, member, tape_.keep(attributes[1]));
        }
        text_.clear();
        has_children_ = false;
    }
    void close() {
        const bool only_attributes = tape_.nodes().size() > open_.back() + 1 && base::trim(text_).empty();
        if (has_children_ || only_attributes || open_.size() == 1)
            tape_.close_object(open_.back());
        else
            tape_.close_as_text(open_.back(), tape_.keep(text_));
        open_.pop_back();
        has_children_ = true;
    }

    std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_{XML_ParserCreate(nullptr), XML_ParserFree};
    JsonTape& tape_;
    std::size_t max_depth_;
    std::vector<std::uint32_t> open_;
    std::string text_;
    bool has_children_ = false;  ///< of the innermost open element
    const char* stopped_ = nullptr;
    std::exception_ptr thrown_;
};

}  // namespace

Result<void> parse_xml(JsonTape& tape, std::string_view body, const HashLimits& limits) {
    HashLimits bounded = limits;
    bounded.max_bytes = std::min<std::size_t>(limits.max_bytes, std::numeric_limits<int>::max() / 2);
    // Conversion to UTF-8 at most doubles the size, and a DOCTYPE cannot add entities.
    if (auto started = tape.start(body, bounded, 2 * body.size()); !started) return started;
    return XmlReader(tape, limits.max_depth).read(body);
}

}  // namespace nebis::identify
