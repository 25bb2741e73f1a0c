#ifndef THALWEG_CZLIB_SHIM_H
#define THALWEG_CZLIB_SHIM_H

#include <zlib.h>

#endif
