#ifndef THALWEG_CCURL_H
#define THALWEG_CCURL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "CCurlMulti.h"

enum { CCURL_ERROR_BYTES = 256 };

/* Loads libcurl, once. False if it is not installed. */
bool ccurl_load(void);

/* Seconds since 1970 for a date as HTTP writes it; -1 for anything else. */
int64_t ccurl_parse_date(const char *text);

/* Requests to one file server, over a connection that stays open between them. For one thread at a time. */
struct ccurl_session;

/* What a request is made of. Headers and commands add up. */
enum ccurl_text {
    CCURL_URL, CCURL_METHOD, CCURL_BODY, CCURL_HEADER, CCURL_COMMAND, CCURL_USER, CCURL_PASSWORD, CCURL_AUTHORITIES
};

struct ccurl_request {
    /* Asks only for a file's size and time, or only runs the commands. */
    bool has_no_content;
    bool uses_digest;
    /* The size of what `supply` gives. Without `supply` the request is no upload. */
    int64_t upload_bytes;
    long silence_seconds;
    void *context;
    /* Each of these ends the request by returning false or -1. */
    bool (*receive)(void *context, const char *bytes, size_t count);
    ptrdiff_t (*supply)(void *context, char *bytes, size_t count, int64_t offset);
    bool (*goes_on)(void *context);
};

enum ccurl_outcome {
    CCURL_DONE, CCURL_NOT_FOUND, CCURL_LOGIN_DENIED, CCURL_UNTRUSTED, CCURL_NO_TLS, CCURL_DISK_FULL, CCURL_REFUSED,
    CCURL_UNSUPPORTED, CCURL_NETWORK
};

struct ccurl_response {
    enum ccurl_outcome outcome;
    /* The last status of HTTP or FTP. */
    long status;
    /* Each is -1 if it is unknown. */
    int64_t size, modified;
    /* libcurl's reason, and the last line of an FTP server that began with 4 or 5. They live as long as the session. */
    const char *error, *refusal;
};

/* Null if libcurl is not installed. */
struct ccurl_session *ccurl_session_open(void);
void ccurl_session_close(struct ccurl_session *session);

/* Copies a part of the next request. */
void ccurl_session_set(struct ccurl_session *session, enum ccurl_text part, const char *text);

/* Blocks, follows no redirect, and forgets the parts afterwards. FTP is always spoken over TLS. */
struct ccurl_response ccurl_session_perform(struct ccurl_session *session, const struct ccurl_request *request);

#endif
