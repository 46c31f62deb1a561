// SPDX-License-Identifier: Apache-2.0
#include "base/platform/memory.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <string>

namespace nebis::platform {
namespace {

/// The lowest limit of a group and its ancestors.
std::size_t group_limit(const std::string& mount, std::string group, const char* file) {
    for (std::size_t lowest = SIZE_MAX;; group.resize(group.rfind('/'))) {
        if (std::size_t limit = 0; std::ifstream(mount + group + file) >> limit) lowest = std::min(lowest, limit);
        if (group.find('/') == std::string::npos) return lowest;
    }
}

std::size_t control_group_limit() {
    std::size_t lowest = SIZE_MAX;
    std::ifstream groups("/proc/self/cgroup");
    for (std::string line; std::getline(groups, line);) {
        const std::string group = line.substr(std::min(line.find('/'), line.size()));
        if (line.starts_with("0::"))
            lowest = std::min(lowest, group_limit("/sys/fs/cgroup", group, "/memory.max"));
        else if (line.find(":memory:") != std::string::npos)
            lowest = std::min(lowest, group_limit("/sys/fs/cgroup/memory", group, "/memory.limit_in_bytes"));
    }
    return lowest;
}

std::size_t resource_limit(int resource) {
    rlimit limit{};
    return ::getrlimit(resource, &limit) == 0 ? limit.rlim_cur : SIZE_MAX;
}

}  // namespace

std::size_t spare_memory() {
    std::size_t mapped = 0, resident = 0, from_files = 0, data = 0, ignored = 0;  // in pages
    std::ifstream("/proc/self/statm") >> mapped >> resident >> from_files >> ignored >> ignored >> data;
    const auto left = [page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE))](std::size_t limit, std::size_t pages) {
        return limit - std::min(limit, pages * page);
    };
    // Resource limits also count what is only reserved: stacks, and what the allocator keeps for each thread.
    return std::min({left(resource_limit(RLIMIT_AS), mapped) / 3 * 2, left(resource_limit(RLIMIT_DATA), data) / 3 * 2,
                     left(control_group_limit(), resident - from_files)});
}

}  // namespace nebis::platform
