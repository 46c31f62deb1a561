// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/xml_walker.hpp"

#include "admin/sheets/decoding.hpp"

#include <expat.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <memory>
#include <new>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_xml_depth = 100;

/// Limits what Expat keeps: a whole tag, and every name that it has seen. Its allocation functions take no argument of
/// ours, so the count is kept for each thread.
class ExpatHeap {
public:
    static void* allocate(std::size_t size) { return resize(nullptr, size); }

    static void* resize(void* memory, std::size_t size) {
        const std::size_t others = used_ - size_of(memory);
        refused_ = size > max_bytes - others;
        void* const block = refused_ ? nullptr : std::realloc(block_of(memory), header_bytes + size);
        if (!block) return nullptr;
        used_ = others + size;
        std::memcpy(block, &size, sizeof size);
        return static_cast<std::byte*>(block) + header_bytes;
    }

    static void release(void* memory) {
        used_ -= size_of(memory);
        std::free(block_of(memory));
    }

    /// Whether the last allocation failed because of the limit, and not for lack of memory.
    static bool refused() { return refused_; }

private:
    static constexpr std::size_t header_bytes = alignof(std::max_align_t), max_bytes = std::size_t{4} << 20;

    static void* block_of(void* memory) { return memory ? static_cast<std::byte*>(memory) - header_bytes : nullptr; }
    static std::size_t size_of(void* memory) {
        std::size_t size = 0;
        if (memory) std::memcpy(&size, block_of(memory), sizeof size);
        return size;
    }

    static inline thread_local std::size_t used_ = 0;
    static inline thread_local bool refused_ = false;
};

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
    XmlWalk::run(data, [&](XmlWalk& walk) {
        walk.text.append(text, static_cast<std::size_t>(size));
        if (walk.text.size() > max_xml_text_bytes) walk.result = xml_text_is_too_long();
    });
}

void on_xml_doctype(void* data, const char* /*name*/, const char* /*system*/, const char* /*public_id*/,
                    int /*subset*/) {
    static_cast<XmlWalk*>(data)->stop();
}

}  // namespace

Error xml_text_is_too_long() { return bad_input("the workbook has a text of more than 1 MiB", "remove that text"); }

std::string_view XmlTag::operator[](std::string_view attribute) const {
    for (const char** pair = attributes; *pair != nullptr; pair += 2)
        if (local_name(pair[0]) == attribute) return pair[1];
    return {};
}

Result<void> walk_xml(const ZipEntry& part, const XmlStart& start, const XmlEnd& end) {
    const auto damaged = [&] {
        return bad_input("the workbook's part " + in_quotes(part.name) + " is damaged",
                         "download or save the file again");
    };
    const XML_Memory_Handling_Suite heap{ExpatHeap::allocate, ExpatHeap::resize, ExpatHeap::release};
    const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(
        XML_ParserCreate_MM(nullptr, &heap, nullptr), XML_ParserFree);
    if (!parser && ExpatHeap::refused()) return damaged();
    if (!parser) throw std::bad_alloc();
    XmlWalk walk{parser.get(), start, end};
    XML_SetUserData(parser.get(), &walk);
    XML_SetElementHandler(parser.get(), on_xml_start, on_xml_end);
    XML_SetCharacterDataHandler(parser.get(), on_xml_text);
    XML_SetStartDoctypeDeclHandler(parser.get(), on_xml_doctype);
    const auto parse = [&](std::string_view piece, XML_Bool is_last) -> Result<void> {
        const auto status = XML_Parse(parser.get(), piece.data(), static_cast<int>(piece.size()), is_last);
        if (walk.thrown) std::rethrow_exception(walk.thrown);
        if (!walk.result || status == XML_STATUS_OK) return walk.result;
        if (XML_GetErrorCode(parser.get()) == XML_ERROR_NO_MEMORY && !ExpatHeap::refused()) throw std::bad_alloc();
        return damaged();
    };
    if (auto read = part.read([&](std::string_view piece) { return parse(piece, XML_FALSE); }); !read) return read;
    return parse("", XML_TRUE);
}

}  // namespace nebis::bulk
