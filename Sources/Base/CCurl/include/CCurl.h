#ifndef THALWEG_CCURL_H
#define THALWEG_CCURL_H

#include <stdbool.h>
#include <stddef.h>

/* One HTTP request or one e-mail. Texts other than the URL may be null; lists end with a null. */
struct ccurl_transfer {
    char *url;
    /* Without a body a request is a GET. */
    char *body;
    char **headers;
    /* With a sender it is an e-mail. */
    char *sender;
    char **recipients;
    bool requires_tls;
    char *user;
    char *password;
    char *authority_file;
    long timeout_seconds;
    /* Asked before each connection, with the 4 or 16 bytes of the address that a name has resolved to. */
    bool (*may_connect)(void *context, const unsigned char *address, size_t length);
    void *context;
};

enum { CCURL_ERROR_BYTES = 256 };

/* Loads libcurl, once. False if it is not installed. */
bool ccurl_load(void);

/* Blocks, and follows no redirect. Returns the last status code; or -1, with the reason in `error`. */
long ccurl_perform(const struct ccurl_transfer *transfer, char *error);

#endif
