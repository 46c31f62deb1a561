// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/xml_walker.hpp"

#include "admin/sheets/decoding.hpp"

#include <expat.h>

#include <exception>
#include <memory>
#include <new>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_xml_depth = 100;

std::string_view local_name(std::string_view name) { return name.substr(name.find(':') + 1); }

struct XmlWalk {
    XML_Parser parser;
    const XmlStart& start;
    const XmlEnd& end;
    std::string text = {};
    std::size_t depth = 0;
    Result<void> result = {};
    std::exception_ptr thrown = {};

    void stop() const { XML_StopParser(parser, XML_FALSE); }

    /// No exception may pass through Expat.
    template <class Step>
    static void run(void* data, Step step) noexcept {
        XmlWalk& walk = *static_cast<XmlWalk*>(data);
        if (!walk.result || walk.thrown) return;
        try {
            step(walk);
        } catch (const std::exception&) {
            walk.thrown = std::current_exception();
        }
        if (!walk.result || walk.thrown) walk.stop();
    }
};

void on_xml_start(void* data, const char* name, const char** attributes) {
    XmlWalk::run(data, [&](XmlWalk& walk) {
        walk.text.clear();
        if (++walk.depth > max_xml_depth) return walk.stop();
        if (walk.start) walk.result = walk.start({local_name(name), attributes});
    });
}

void on_xml_end(void* data, const char* name) {
    XmlWalk::run(data, [&](XmlWalk& walk) {
        --walk.depth;
        if (walk.end) walk.result = walk.end(local_name(name), walk.text);
        walk.text.clear();
    });
}

void on_xml_text(void* data, const char* text, int size) {
    XmlWalk::run(data, [&](XmlWalk& walk) { walk.text.append(text, static_cast<std::size_t>(size)); });
}

void on_xml_doctype(void* data, const char* /*name*/, const char* /*system*/, const char* /*public_id*/,
                    int /*subset*/) {
    static_cast<XmlWalk*>(data)->stop();
}

}  // namespace

std::string_view XmlTag::operator[](std::string_view attribute) const {
    for (const char** pair = attributes; *pair != nullptr; pair += 2)
        if (local_name(pair[0]) == attribute) return pair[1];
    return {};
}

Result<void> walk_xml(const ZipEntry& part, const XmlStart& start, const XmlEnd& end) {
    const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(XML_ParserCreate(nullptr),
                                                                              XML_ParserFree);
    if (!parser) throw std::bad_alloc();
    XmlWalk walk{parser.get(), start, end};
    XML_SetUserData(parser.get(), &walk);
    XML_SetElementHandler(parser.get(), on_xml_start, on_xml_end);
    XML_SetCharacterDataHandler(parser.get(), on_xml_text);
    XML_SetStartDoctypeDeclHandler(parser.get(), on_xml_doctype);
    const auto status = XML_Parse(parser.get(), part.bytes.data(), static_cast<int>(part.bytes.size()), XML_TRUE);
    if (walk.thrown) std::rethrow_exception(walk.thrown);
    if (!walk.result || status == XML_STATUS_OK) return std::move(walk.result);
    return bad_input("the workbook's part " + in_quotes(part.name) + " is damaged", "download or save the file again");
}

}  // namespace nebis::bulk
