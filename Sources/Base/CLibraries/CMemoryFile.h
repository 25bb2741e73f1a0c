#ifndef THALWEG_CMEMORYFILE_SHIM_H
#define THALWEG_CMEMORYFILE_SHIM_H

#include <linux/memfd.h>

/* glibc declares memfd_create only with _GNU_SOURCE, which Swift's view of it lacks. */
extern int memfd_create(const char *name, unsigned int flags);

#endif
