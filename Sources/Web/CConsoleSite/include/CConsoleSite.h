#ifndef THALWEG_CCONSOLESITE_H
#define THALWEG_CCONSOLESITE_H

#include <stddef.h>

#pragma clang assume_nonnull begin

/// A file of the console's site.
struct ConsoleSiteFile {
    /// Within the site; without a slash at its beginning.
    const char *path;
    /// What is in it; a NUL follows.
    const unsigned char *text;
};

/// The file in this place, counted from 0; none behind the last one.
const struct ConsoleSiteFile *_Nullable consoleSiteFile(size_t place);

#pragma clang assume_nonnull end

#endif
