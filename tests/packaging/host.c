// SPDX-License-Identifier: Apache-2.0
// host LIBRARY CONFIGURATION [OTHER...]: loads the OTHER libraries globally, as a JVM does with its own, and then LIBRARY.
// Opens an engine and prints the process's mappings.
#include <dlfcn.h>
#include <nebis/nebis.h>
#include <stdio.h>

#define FUNCTION(name) ((__typeof__(&name))dlsym(library, #name))

int main(int argc, char** argv) {
    for (int i = 3; i < argc; ++i)
        if (!dlopen(argv[i], RTLD_NOW | RTLD_GLOBAL)) return puts(dlerror()), 2;
    void* library = dlopen(argv[1], RTLD_NOW);
    if (!library) return puts(dlerror()), 2;
    const nebis_options options = {.size = sizeof options, .text = argv[2]};
    nebis_engine* engine = NULL;
    if (FUNCTION(nebis_open)(&options, &engine) != NEBIS_OK) return puts(FUNCTION(nebis_last_error)()), 1;
    FILE* maps = fopen("/proc/self/maps", "r");
    for (int c; (c = fgetc(maps)) != EOF;) putchar(c);
    FUNCTION(nebis_close)(engine);
    return 0;
}
