/* libcurl brings thirty libraries along, so only a server with a channel that needs it loads it. */
#define CURL_DISABLE_TYPECHECK
#include "CCurl.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

_Static_assert(CCURL_ERROR_BYTES >= CURL_ERROR_SIZE, "libcurl needs more room for its errors");

#define FUNCTIONS(DO) \
    DO(global_init) DO(easy_init) DO(easy_setopt) DO(easy_perform) DO(easy_getinfo) DO(easy_cleanup) \
    DO(easy_strerror) DO(slist_append) DO(slist_free_all)

#define DECLARE(name) static __typeof__(&curl_##name) name;
FUNCTIONS(DECLARE)
static bool is_loaded;

static void load(void)
{
    void *library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    if (!library)
        return;
#define FIND(name) if (!(name = dlsym(library, "curl_" #name))) return;
    FUNCTIONS(FIND)
    is_loaded = global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

bool ccurl_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_loaded;
}

static curl_socket_t open_socket(void *data, curlsocktype purpose, struct curl_sockaddr *peer)
{
    const struct ccurl_transfer *transfer = data;
    const unsigned char *address = (const unsigned char *) &peer->addr;
    bool may = false;
    if (peer->family == AF_INET)
        may = transfer->may_connect(transfer->context, address + offsetof(struct sockaddr_in, sin_addr), 4);
    if (peer->family == AF_INET6)
        may = transfer->may_connect(transfer->context, address + offsetof(struct sockaddr_in6, sin6_addr), 16);
    return may ? socket(peer->family, peer->socktype | SOCK_CLOEXEC, peer->protocol) : CURL_SOCKET_BAD;
}

static size_t discard(char *bytes, size_t size, size_t count, void *data) { return size * count; }

static size_t supply(char *bytes, size_t size, size_t count, void *data)
{
    const char **rest = data;
    size_t length = strnlen(*rest, size * count);
    memcpy(bytes, *rest, length);
    *rest += length;
    return length;
}

static struct curl_slist *list(char **texts)
{
    struct curl_slist *result = NULL;
    for (; texts && *texts; texts++)
        result = slist_append(result, *texts);
    return result;
}

long ccurl_perform(const struct ccurl_transfer *transfer, char *error)
{
    CURL *handle = ccurl_load() ? easy_init() : NULL;
    snprintf(error, CCURL_ERROR_BYTES, "%s", handle ? "" : "libcurl cannot be used");
    if (!handle)
        return -1;
    struct curl_slist *headers = list(transfer->headers), *recipients = list(transfer->recipients);
    const char *rest = transfer->body;
    CURLcode code = CURLE_OK;
#define SET(option, value) (code = code ? code : easy_setopt(handle, CURLOPT_##option, value))
    SET(ERRORBUFFER, error);
    SET(URL, transfer->url);
    SET(NOSIGNAL, 1L);
    SET(TIMEOUT, transfer->timeout_seconds);
    /* A proxy from the environment would hide the receiver's address from the check. */
    SET(PROXY, "");
    SET(OPENSOCKETFUNCTION, open_socket);
    SET(OPENSOCKETDATA, transfer);
    SET(WRITEFUNCTION, discard);
    SET(USERNAME, transfer->user);
    SET(PASSWORD, transfer->password);
    SET(HTTPHEADER, headers);
    if (transfer->authority_file)
        SET(CAINFO, transfer->authority_file);
    if (transfer->sender) {
        SET(USE_SSL, (long) (transfer->requires_tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
        SET(MAIL_FROM, transfer->sender);
        SET(MAIL_RCPT, recipients);
        /* A refused recipient must not cost the others their mail. Unknown before libcurl 7.69, which is no error. */
        easy_setopt(handle, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
        SET(UPLOAD, 1L);
        SET(READFUNCTION, supply);
        SET(READDATA, &rest);
    } else if (transfer->body) {
        SET(POSTFIELDS, transfer->body);
    }
    long status = -1;
    if (!code)
        code = easy_perform(handle);
    if (!code)
        easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    else if (!error[0])
        snprintf(error, CCURL_ERROR_BYTES, "%s", easy_strerror(code));
    easy_cleanup(handle);
    slist_free_all(headers);
    slist_free_all(recipients);
    return status;
}
