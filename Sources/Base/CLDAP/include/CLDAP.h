#ifndef THALWEG_CLDAP_H
#define THALWEG_CLDAP_H

#include <stdbool.h>
#include <stddef.h>

/* Functions that return an int return an LDAP result code. All of them block. */
enum {
    CLDAP_BAD_FILTER = -7,
    CLDAP_SUCCESS = 0,
    CLDAP_REFERRAL = 10,
    CLDAP_NO_SUCH_OBJECT = 32,
    CLDAP_INVALID_CREDENTIALS = 49,
    CLDAP_NO_ACCESS = 50,
};

/* Loads libldap, once. False if it is not installed. */
bool cldap_load(void);

/* A connection, for one thread at a time. */
struct cldap;

/* `url` begins with ldap://. `authorities` is a PEM file; NULL trusts what ldap.conf names. */
int cldap_open(struct cldap **connection, const char *url, const char *authorities, int timeout_seconds);

enum cldap_security { CLDAP_PLAIN, CLDAP_START_TLS, CLDAP_TLS };

int cldap_connect(struct cldap *connection, enum cldap_security security);
int cldap_bind(struct cldap *connection, const char *name, const void *password, size_t length);

/* Receives the name of each entry as the attribute "dn", and then its values. */
typedef void cldap_receiver(void *context, const char *attribute, const void *value, size_t length);

/* Searches the subtree of `base`. `attributes` ends with NULL. Delivers nothing unless the result is complete. */
int cldap_search(struct cldap *connection, const char *base, const char *filter, char **attributes, int limit,
                 cldap_receiver *receive, void *context);

/* Describes a result code, with the server's own words for the last failure. `connection` may be NULL. */
void cldap_describe(struct cldap *connection, int code, char *text, size_t size);
void cldap_close(struct cldap *connection);

#endif
