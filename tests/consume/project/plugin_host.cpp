// Loads the shared object that its argument names, and calls it. This program does not link Nebis itself.
#include <dlfcn.h>

#include <cstdio>

int main(int argc, char** argv) {
    if (argc != 2) return 2;
    void* plugin = dlopen(argv[1], RTLD_NOW);
    void* symbol = plugin ? dlsym(plugin, "charges_for_two_calls") : nullptr;
    if (!symbol) {
        std::fprintf(stderr, "%s\n", dlerror());
        return 1;
    }
    const int charges = reinterpret_cast<int (*)()>(symbol)();
    std::printf("the shared object charged %d times\n", charges);
    return charges == 1 ? 0 : 1;
}
