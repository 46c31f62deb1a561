// SPDX-License-Identifier: Apache-2.0
#pragma once

// Selects Linux's own system calls. A test defines NEBIS_GENERIC_POSIX to run the code for macOS on Linux.
#if defined(__linux__) && !defined(NEBIS_GENERIC_POSIX)
#define NEBIS_LINUX_CALLS
#endif
