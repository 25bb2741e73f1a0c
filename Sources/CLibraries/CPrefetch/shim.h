#ifndef THALWEG_CPREFETCH_SHIM_H
#define THALWEG_CPREFETCH_SHIM_H

#include <stddef.h>

// Asks for the cache lines of some bytes, at least one. Swift has no word for it. No address is wrong: none is read.
static inline void thalweg_prefetch(const void *start, size_t count) {
    const char *bytes = (const char *)start;
    for (size_t offset = 0; offset < count; offset += 64) __builtin_prefetch(bytes + offset);
    __builtin_prefetch(bytes + count - 1);
}

#endif
