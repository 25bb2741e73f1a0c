#ifndef THALWEG_CPROCESSOR_SHIM_H
#define THALWEG_CPROCESSOR_SHIM_H

// Instructions that Swift has no word for.

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Asks for the cache lines of some bytes, at least one. No address is wrong: none is read.
static inline void thalweg_prefetch(const void *start, size_t count) {
    const char *bytes = (const char *)start;
    for (size_t offset = 0; offset < count; offset += 64) __builtin_prefetch(bytes + offset);
    __builtin_prefetch(bytes + count - 1);
}

// Whether `thalweg_crc32c` may be called: on x86-64 with SSE 4.2.
static inline bool thalweg_has_crc32c(void) {
#if defined(__x86_64__)
    uint32_t leaf = 1, unused, features = 0, more;
    __asm__("cpuid" : "+a"(leaf), "=b"(unused), "+c"(features), "=d"(more));
    return features >> 20 & 1;
#else
    return false;
#endif
}

// Adds eight bytes, the lowest first, to the state of a Castagnoli checksum.
static inline uint32_t thalweg_crc32c(uint32_t state, uint64_t word) {
#if defined(__x86_64__)
    uint64_t wide = state;
    __asm__("crc32q %1, %0" : "+r"(wide) : "r"(word));
    return (uint32_t)wide;
#else
    __builtin_trap();
#endif
}

#endif
