/* libldap brings a dozen libraries along, so only a server with a directory loads it. */
#include "CLDAP.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <ldap.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>

#define FUNCTIONS(DO) \
    DO(initialize) DO(set_option) DO(get_option) DO(connect) DO(start_tls_s) DO(install_tls) DO(sasl_bind_s) \
    DO(search_ext_s) DO(first_entry) DO(next_entry) DO(get_dn) DO(get_values_len) DO(value_free_len) DO(memfree) \
    DO(msgfree) DO(err2string) DO(unbind_ext_s)

#define DECLARE(name) static __typeof__(&ldap_##name) l_##name;
FUNCTIONS(DECLARE)
static bool is_loaded;

static void load(void)
{
    /* OpenLDAP 2.5 and 2.6. */
    void *library = dlopen("libldap-2.5.so.0", RTLD_NOW | RTLD_LOCAL);
    if (!library && !(library = dlopen("libldap.so.2", RTLD_NOW | RTLD_LOCAL)))
        return;
#define FIND(name) if (!(l_##name = dlsym(library, "ldap_" #name))) return;
    FUNCTIONS(FIND)
    /* The first call initialises the library, which two threads must not do at once. */
    int version = LDAP_VERSION3;
    is_loaded = l_set_option(NULL, LDAP_OPT_PROTOCOL_VERSION, &version) == LDAP_OPT_SUCCESS;
}

bool cldap_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_loaded;
}

#define HANDLE ((LDAP *) connection)

int cldap_open(struct cldap **connection, const char *url, const char *authorities, int timeout_seconds)
{
    LDAP *handle = NULL;
    int code = l_initialize(&handle, url);
    *connection = (struct cldap *) handle;
    if (code != LDAP_SUCCESS)
        return code;
    /* A new TLS context does not inherit the authorities of ldap.conf. */
    char *file = NULL, *folder = NULL;
    if (!authorities) {
        l_get_option(NULL, LDAP_OPT_X_TLS_CACERTFILE, &file);
        l_get_option(NULL, LDAP_OPT_X_TLS_CACERTDIR, &folder);
    }
    struct timeval timeout = {.tv_sec = timeout_seconds};
    /* LDAP_OPT_ON is a symbol of the library, which is not linked. Any other address means the same. */
    int on = 1, demand = LDAP_OPT_X_TLS_DEMAND, is_server = 0;
    /* A referral would send the password to a server that the operator has not named. */
    bool has_failed = l_set_option(handle, LDAP_OPT_REFERRALS, LDAP_OPT_OFF)
        || l_set_option(handle, LDAP_OPT_RESTART, &on)
        || l_set_option(handle, LDAP_OPT_NETWORK_TIMEOUT, &timeout)
        || l_set_option(handle, LDAP_OPT_TIMEOUT, &timeout)
        || l_set_option(handle, LDAP_OPT_X_TLS_REQUIRE_CERT, &demand)
        || l_set_option(handle, LDAP_OPT_X_TLS_CACERTFILE, authorities ? authorities : file)
        || l_set_option(handle, LDAP_OPT_X_TLS_CACERTDIR, folder)
        || l_set_option(handle, LDAP_OPT_X_TLS_NEWCTX, &is_server);
    l_memfree(file);
    l_memfree(folder);
    return has_failed ? LDAP_LOCAL_ERROR : LDAP_SUCCESS;
}

int cldap_connect(struct cldap *connection, enum cldap_security security)
{
    int socket = -1, on = 1;
    if (l_connect(HANDLE) != LDAP_SUCCESS || l_get_option(HANDLE, LDAP_OPT_DESC, &socket) != LDAP_OPT_SUCCESS)
        return LDAP_SERVER_DOWN;
    /* Otherwise libldap ignores its timeout during the handshake, and spins for as long as the server is silent. */
    fcntl(socket, F_SETFL, O_NONBLOCK);
    l_set_option(HANDLE, LDAP_OPT_CONNECT_ASYNC, &on);
    int code = security == CLDAP_PLAIN ? LDAP_SUCCESS
        : security == CLDAP_TLS        ? l_install_tls(HANDLE)
                                       : l_start_tls_s(HANDLE, NULL, NULL);
    l_set_option(HANDLE, LDAP_OPT_CONNECT_ASYNC, LDAP_OPT_OFF);
    return code;
}

int cldap_bind(struct cldap *connection, const char *name, const void *password, size_t length)
{
    struct berval credentials = {.bv_len = length, .bv_val = (char *) password};
    return l_sasl_bind_s(HANDLE, name, LDAP_SASL_SIMPLE, &credentials, NULL, NULL, NULL);
}

int cldap_search(struct cldap *connection, const char *base, const char *filter, char **attributes, int limit,
                 cldap_receiver *receive, void *context)
{
    LDAPMessage *result = NULL;
    int code = l_search_ext_s(HANDLE, base, LDAP_SCOPE_SUBTREE, filter, attributes, 0, NULL, NULL, NULL, limit,
                              &result);
    LDAPMessage *entry = code == LDAP_SUCCESS ? l_first_entry(HANDLE, result) : NULL;
    for (; entry; entry = l_next_entry(HANDLE, entry)) {
        char *name = l_get_dn(HANDLE, entry);
        if (!name) {
            code = LDAP_DECODING_ERROR;
            break;
        }
        receive(context, "dn", name, strlen(name));
        l_memfree(name);
        for (char **attribute = attributes; *attribute; attribute++) {
            struct berval **values = l_get_values_len(HANDLE, entry, *attribute);
            for (struct berval **value = values; value && *value; value++)
                receive(context, *attribute, (*value)->bv_val, (*value)->bv_len);
            l_value_free_len(values);
        }
    }
    l_msgfree(result);
    return code;
}

void cldap_describe(struct cldap *connection, int code, char *text, size_t size)
{
    char *detail = NULL;
    if (connection)
        l_get_option(HANDLE, LDAP_OPT_DIAGNOSTIC_MESSAGE, &detail);
    bool has_detail = detail && *detail && strcmp(detail, "(unknown error code)") != 0;
    snprintf(text, size, has_detail ? "%s (%s)" : "%s", l_err2string(code), detail);
    l_memfree(detail);
}

void cldap_close(struct cldap *connection)
{
    if (connection)
        l_unbind_ext_s(HANDLE, NULL, NULL);
}
