// SPDX-License-Identifier: Apache-2.0
// A thread's default stack is 128 KiB on musl and 512 KiB on macOS. That is too little for the engine's threads, which
// parse nested bodies and call Java, and std::thread cannot ask for more. libc++ calls pthread_create from its headers,
// so the portable build defines that name as the function below.
#undef pthread_create

#include <pthread.h>

#include <cstddef>

extern "C" int nebis_create_thread(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*),
                                   void* argument) {
    if (attributes != nullptr) return pthread_create(thread, attributes, run, argument);
    constexpr std::size_t stack_bytes = 8 << 20;  // as is usual with glibc; only the used pages take memory
    pthread_attr_t large;
    if (const int error = pthread_attr_init(&large); error != 0) return error;
    int error = pthread_attr_setstacksize(&large, stack_bytes);
    if (error == 0) error = pthread_create(thread, &large, run, argument);
    pthread_attr_destroy(&large);
    return error;
}
