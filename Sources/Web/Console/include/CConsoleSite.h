#pragma once

/// The path and the text of each file in turn, as C strings; then NULL.
const void *_Nullable const *_Nonnull consoleFiles(void);
