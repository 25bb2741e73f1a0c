#include "library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdlib.h>

struct ccurl_functions libcurl;
static bool is_loaded;

static void load(void)
{
    void *library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    if (!library)
        return;
#define FIND(name) if (!(libcurl.name = dlsym(library, "curl_" #name))) return;
    FUNCTIONS(FIND)
    /* libcurl would write the secrets of every TLS connection to that file, and has no option against it. */
    unsetenv("SSLKEYLOGFILE");
    is_loaded = libcurl.global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

bool ccurl_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_loaded;
}

int64_t ccurl_parse_date(const char *text)
{
    return ccurl_load() ? libcurl.getdate(text, NULL) : -1;
}
