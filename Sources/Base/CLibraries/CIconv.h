#ifndef THALWEG_CICONV_SHIM_H
#define THALWEG_CICONV_SHIM_H

#include <errno.h>
#include <iconv.h>

/* For pure targets, which may not import all of Glibc. Returns 0, or the error. */
static inline int thalweg_iconv(iconv_t converter, char **source, size_t *left, char **target, size_t *room) {
    return iconv(converter, source, left, target, room) == (size_t)-1 ? errno : 0;
}

#endif
