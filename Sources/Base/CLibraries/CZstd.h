#ifndef THALWEG_CZSTD_SHIM_H
#define THALWEG_CZSTD_SHIM_H

#include <zstd.h>

#endif
