#ifndef THALWEG_CFILEIDENTITY_SHIM_H
#define THALWEG_CFILEIDENTITY_SHIM_H

#include <linux/stat.h>

/* glibc declares statx only with _GNU_SOURCE, which Swift's view of it lacks. */
extern int statx(int folder, const char *path, int flags, unsigned int mask, struct statx *facts);

#endif
