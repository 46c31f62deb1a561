// SPDX-License-Identifier: Apache-2.0
// The Itanium C++ ABI (section 2.9.5) lists a class's bases behind its std::type_info. libc++abi follows it but does
// not declare those structures, so they are declared here.
#include "base/platform/type_names.hpp"

#include "base/type_name.hpp"

#include <cstddef>
#include <cstring>
#include <string_view>
#include <utility>

namespace nebis::platform {
namespace {

struct SingleBase {
    const std::type_info* type;
};
struct BaseList {
    unsigned flags;
    unsigned count;
};
struct ListedBase {
    const std::type_info* type;
    std::ptrdiff_t offset_and_flags;
};

template <class Part>
Part take_part(const char*& at) {
    Part part{};
    std::memcpy(&part, at, sizeof part);
    at += sizeof part;
    return part;
}

void add_names(const std::type_info& type, std::vector<std::string>& names) {
    std::string name = base::type_name(type);
    names.push_back(name);
    for (const std::string_view tag : {"__cxx11::", "[abi:cxx11]", "__1::", "__fs::"})
        for (std::size_t at = name.find(tag); at != name.npos; at = name.find(tag)) name.erase(at, tag.size());
    if (name != names.back()) names.push_back(std::move(name));

    const std::string_view layout = typeid(type).name();
    const char* at = reinterpret_cast<const char*>(&type) + sizeof(std::type_info);
    // libstdc++ describes its stream failure with a subclass of the first layout.
    if (layout == "N10__cxxabiv120__si_class_type_infoE" || layout == "St19__iosfail_type_info") {
        add_names(*take_part<SingleBase>(at).type, names);
    } else if (layout == "N10__cxxabiv121__vmi_class_type_infoE") {
        for (unsigned left = take_part<BaseList>(at).count; left > 0; --left)
            add_names(*take_part<ListedBase>(at).type, names);
    }
}

}  // namespace

std::vector<std::string> names_with_bases(const std::type_info& type) {
    std::vector<std::string> names;
    add_names(type, names);
    return names;
}

}  // namespace nebis::platform
