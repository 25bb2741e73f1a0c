/* libssh brings Kerberos along, so only a runner with such a job loads it. It runs in its non-blocking mode, so that a
 * job can be stopped at any time. */
#define _GNU_SOURCE
#include "CSSH.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <libssh/callbacks.h>
#include <libssh/libssh.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FUNCTIONS(DO) \
    DO(new) DO(free) DO(options_set) DO(set_blocking) DO(connect) DO(disconnect) DO(is_connected) DO(get_error) \
    DO(get_poll_flags) DO(get_server_publickey) DO(get_publickey_hash) DO(clean_pubkey_hash) DO(key_type) \
    DO(key_type_to_char) DO(key_free) DO(pki_import_privkey_base64) DO(userauth_none) DO(userauth_list) \
    DO(userauth_publickey) DO(userauth_password) DO(userauth_kbdint) DO(userauth_kbdint_getnprompts) \
    DO(userauth_kbdint_setanswer) DO(channel_new) DO(channel_open_session) DO(channel_request_subsystem) \
    DO(channel_poll) DO(channel_is_open) DO(channel_write) DO(channel_read_nonblocking) \
    DO(channel_request_exec) DO(channel_request_env) DO(channel_send_eof) DO(channel_get_exit_status) \
    DO(channel_is_eof) DO(set_channel_callbacks) DO(send_ignore)

/* libssh 0.11 has a successor to ssh_channel_get_exit_status, which 0.10 lacks. */
#pragma clang diagnostic ignored "-Wdeprecated-declarations"

#define DECLARE(name) static __typeof__(&ssh_##name) s_##name;
FUNCTIONS(DECLARE)
static bool is_loaded;

/* Each list ends with older algorithms that libssh leaves out by default, and that some servers still need. */
static const char exchanges[] =
    "curve25519-sha256,curve25519-sha256@libssh.org,ecdh-sha2-nistp256,ecdh-sha2-nistp384,ecdh-sha2-nistp521,"
    "diffie-hellman-group-exchange-sha256,diffie-hellman-group16-sha512,diffie-hellman-group18-sha512,"
    "diffie-hellman-group14-sha256,diffie-hellman-group14-sha1,diffie-hellman-group-exchange-sha1,"
    "diffie-hellman-group1-sha1";
static const char ciphers[] =
    "aes128-gcm@openssh.com,aes256-gcm@openssh.com,aes128-ctr,aes192-ctr,aes256-ctr,chacha20-poly1305@openssh.com,"
    "aes256-cbc,aes192-cbc,aes128-cbc,3des-cbc";
static const char macs[] =
    "hmac-sha2-256-etm@openssh.com,hmac-sha2-512-etm@openssh.com,hmac-sha2-256,hmac-sha2-512,"
    "hmac-sha1-etm@openssh.com,hmac-sha1";
static const char user_keys[] =
    "ssh-ed25519,ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521,rsa-sha2-512,rsa-sha2-256,ssh-rsa";

struct cssh {
    ssh_session session;
    ssh_channel channel;
    /* libssh gets the copy. Each is -1 until there is a connection. */
    int socket, copy;
    bool (*goes_on)(void *context);
    void *context;
    /* Null if libssh has the reason. */
    const char *error;
    struct ssh_channel_callbacks_struct callbacks;
    struct cssh_state state;
};

static void load(void)
{
    void *library = dlopen("libssh.so.4", RTLD_NOW | RTLD_LOCAL);
    if (!library)
        return;
#define FIND(name) if (!(s_##name = dlsym(library, "ssh_" #name))) return;
    FUNCTIONS(FIND)
    is_loaded = true;
}

struct cssh *cssh_open(bool (*goes_on)(void *context), void *context)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    ssh_session session = is_loaded ? s_new() : NULL;
    struct cssh *connection = session ? malloc(sizeof *connection) : NULL;
    if (connection)
        *connection = (struct cssh){session, .socket = -1, .copy = -1, .goes_on = goes_on, .context = context};
    return connection;
}

void cssh_close(struct cssh *connection)
{
    s_disconnect(connection->session);
    s_free(connection->session);
    /* Whether libssh closes a socket that it was given depends on its version, and on how the connection ended. */
    struct stat own, copy;
    if (!fstat(connection->socket, &own) && !fstat(connection->copy, &copy) && own.st_dev == copy.st_dev
        && own.st_ino == copy.st_ino)
        close(connection->copy);
    if (connection->socket >= 0)
        close(connection->socket);
    free(connection);
}

const char *cssh_error(struct cssh *connection)
{
    return connection->error ? connection->error : s_get_error(connection->session);
}

static enum cssh_outcome fail(struct cssh *connection, enum cssh_outcome outcome, const char *error)
{
    connection->error = error;
    return outcome;
}

/* Waits a moment for the socket. Returns false if the caller has given up. */
static bool wait_for_server(struct cssh *connection)
{
    bool is_writing = s_get_poll_flags(connection->session) & SSH_WRITE_PENDING;
    struct pollfd wanted = {connection->socket, POLLIN | (is_writing ? POLLOUT : 0), 0};
    poll(&wanted, 1, 100);
    return connection->goes_on(connection->context);
}

/* Repeats a call for as long as its result is `again`. */
#define AWAIT(result, again, call) \
    while ((result = (call)) == again) \
        if (!wait_for_server(connection)) \
            return CSSH_STOPPED

static enum cssh_outcome connect_to(struct cssh *connection, const struct addrinfo *address)
{
    int file = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (file < 0)
        return fail(connection, CSSH_NETWORK, strerror(errno));
    int error = connect(file, address->ai_addr, address->ai_addrlen) ? errno : 0, on = 1;
    /* An address that stays silent leaves time for the next one. */
    for (int round = 0; error == EINPROGRESS && (round < 50 || !address->ai_next); round++) {
        if (poll(&(struct pollfd){file, POLLOUT, 0}, 1, 100) > 0) {
            getsockopt(file, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
        } else if (!connection->goes_on(connection->context)) {
            close(file);
            return CSSH_STOPPED;
        }
    }
    if (error) {
        close(file);
        return fail(connection, CSSH_NETWORK, strerror(error));
    }
    setsockopt(file, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(file, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    connection->socket = file;
    connection->copy = fcntl(file, F_DUPFD_CLOEXEC, 0);
    return connection->copy < 0 ? fail(connection, CSSH_NETWORK, strerror(errno)) : fail(connection, CSSH_DONE, NULL);
}

/* libssh would try only a name's first address, and leave its socket open in the programs that jobs start. */
static enum cssh_outcome open_socket(struct cssh *connection, const char *host, const char *port)
{
    struct addrinfo *addresses;
    int error = getaddrinfo(host, port, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &addresses);
    if (error)
        return fail(connection, CSSH_NETWORK, gai_strerror(error));
    enum cssh_outcome outcome = CSSH_NETWORK;
    for (struct addrinfo *next = addresses; next && outcome == CSSH_NETWORK && connection->socket < 0;) {
        outcome = connect_to(connection, next);
        next = next->ai_next;
    }
    freeaddrinfo(addresses);
    return outcome;
}

enum cssh_outcome cssh_connect(struct cssh *connection, const char *host, const char *port, const char *host_keys)
{
    enum cssh_outcome outcome = open_socket(connection, host, port);
    if (outcome != CSSH_DONE)
        return outcome;
    /* The runner's own configuration, keys and account play no part. */
    const struct { enum ssh_options_e name; const void *value; } options[] = {
        {SSH_OPTIONS_FD, &connection->copy}, {SSH_OPTIONS_PROCESS_CONFIG, &(bool){false}},
        {SSH_OPTIONS_HOST, "server"}, {SSH_OPTIONS_USER, "thalweg"}, {SSH_OPTIONS_SSH_DIR, "/nonexistent"},
        {SSH_OPTIONS_HOSTKEYS, host_keys}, {SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES, user_keys},
        {SSH_OPTIONS_KEY_EXCHANGE, exchanges}, {SSH_OPTIONS_CIPHERS_C_S, ciphers}, {SSH_OPTIONS_CIPHERS_S_C, ciphers},
        {SSH_OPTIONS_HMAC_C_S, macs}, {SSH_OPTIONS_HMAC_S_C, macs},
    };
    for (size_t index = 0; index < sizeof options / sizeof *options; index++)
        if (s_options_set(connection->session, options[index].name, options[index].value) < 0)
            return CSSH_NO_ALGORITHM;
    s_set_blocking(connection->session, 0);
    int result;
    AWAIT(result, SSH_AGAIN, s_connect(connection->session));
    if (result != SSH_OK)
        return strstr(cssh_error(connection), "no match for method") ? CSSH_NO_ALGORITHM : CSSH_NETWORK;
    /* libssh has made the socket blocking. */
    fcntl(connection->socket, F_SETFL, O_NONBLOCK);
    return CSSH_DONE;
}

const char *cssh_host_key(struct cssh *connection, unsigned char hash[32])
{
    ssh_key key;
    if (s_get_server_publickey(connection->session, &key) != SSH_OK)
        return NULL;
    unsigned char *bytes = NULL;
    size_t count = 0;
    const char *type = NULL;
    if (s_get_publickey_hash(key, SSH_PUBLICKEY_HASH_SHA256, &bytes, &count) == 0 && count == 32) {
        memcpy(hash, bytes, count);
        type = s_key_type_to_char(s_key_type(key));
    }
    s_clean_pubkey_hash(&bytes);
    s_key_free(key);
    return type;
}

/* Tries each offered method once, since a server may demand both a key and a password, in either order. */
static enum cssh_outcome authenticate(struct cssh *connection, const char *user, const char *password, ssh_key key)
{
    ssh_session session = connection->session;
    int untried = (key ? SSH_AUTH_METHOD_PUBLICKEY : 0)
        | (password ? SSH_AUTH_METHOD_PASSWORD | SSH_AUTH_METHOD_INTERACTIVE : 0);
    int result;
    AWAIT(result, SSH_AUTH_AGAIN, s_userauth_none(session, user));
    while (result == SSH_AUTH_DENIED || result == SSH_AUTH_PARTIAL || result == SSH_AUTH_INFO) {
        int usable = untried & s_userauth_list(session, NULL);
        if (usable & SSH_AUTH_METHOD_PUBLICKEY) {
            untried &= ~SSH_AUTH_METHOD_PUBLICKEY;
            AWAIT(result, SSH_AUTH_AGAIN, s_userauth_publickey(session, user, key));
        } else if (usable & SSH_AUTH_METHOD_PASSWORD) {
            untried &= ~SSH_AUTH_METHOD_PASSWORD;
            AWAIT(result, SSH_AUTH_AGAIN, s_userauth_password(session, user, password));
        } else if (usable & SSH_AUTH_METHOD_INTERACTIVE) {
            untried &= ~SSH_AUTH_METHOD_INTERACTIVE;
            AWAIT(result, SSH_AUTH_AGAIN, s_userauth_kbdint(session, user, NULL));
            for (int round = 0; result == SSH_AUTH_INFO && round < 3; round++) {
                for (int prompt = 0; prompt < s_userauth_kbdint_getnprompts(session); prompt++)
                    s_userauth_kbdint_setanswer(session, prompt, password);
                AWAIT(result, SSH_AUTH_AGAIN, s_userauth_kbdint(session, user, NULL));
            }
        } else {
            return CSSH_DENIED;
        }
    }
    return result == SSH_AUTH_SUCCESS ? CSSH_DONE : CSSH_NETWORK;
}

enum cssh_outcome cssh_log_in(struct cssh *connection, const char *user, const char *password, const char *private_key,
                              const char *passphrase)
{
    ssh_key key = NULL;
    /* Without any passphrase, OpenSSL would ask for one on the terminal. */
    const char *phrase = passphrase ? passphrase : "";
    if (private_key && s_pki_import_privkey_base64(private_key, phrase, NULL, NULL, &key) != SSH_OK && !password)
        return CSSH_BAD_KEY;
    enum cssh_outcome outcome = authenticate(connection, user, password, key);
    s_key_free(key);
    if (outcome != CSSH_DONE)
        return outcome;
    if (!(connection->channel = s_channel_new(connection->session)))
        return CSSH_NETWORK;
    int result;
    AWAIT(result, SSH_AGAIN, s_channel_open_session(connection->channel));
    return result == SSH_OK ? CSSH_DONE : CSSH_NETWORK;
}

static void note_exit(ssh_session session, ssh_channel channel, int code, void *state)
{
    *(struct cssh_state *) state = (struct cssh_state){.has_ended = true, .exit_code = code};
}

static void note_signal(ssh_session session, ssh_channel channel, const char *name, int has_core, const char *message,
                        const char *language, void *context)
{
    struct cssh_state *state = context;
    *state = (struct cssh_state){.has_ended = true, .exit_code = -1};
    snprintf(state->signal, sizeof state->signal, "%s", name);
}

enum cssh_outcome cssh_start(struct cssh *connection, const char *command)
{
    int result;
    if (command) {
        connection->callbacks = (struct ssh_channel_callbacks_struct){
            .size = sizeof connection->callbacks, .userdata = &connection->state,
            .channel_exit_status_function = note_exit, .channel_exit_signal_function = note_signal};
        s_set_channel_callbacks(connection->channel, &connection->callbacks);
        setsockopt(connection->socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){120000}, sizeof(int));
        AWAIT(result, SSH_AGAIN, s_channel_request_exec(connection->channel, command));
    } else {
        AWAIT(result, SSH_AGAIN, s_channel_request_subsystem(connection->channel, "sftp"));
    }
    return result == SSH_OK ? CSSH_DONE : s_is_connected(connection->session) ? CSSH_NOT_OFFERED : CSSH_NETWORK;
}

static const char closed[] = "the server closed the connection";

bool cssh_is_open(struct cssh *connection)
{
    return s_channel_poll(connection->channel, 0) >= 0 && s_is_connected(connection->session)
        && s_channel_is_open(connection->channel);
}

enum cssh_outcome cssh_write(struct cssh *connection, const void *bytes, size_t count)
{
    for (size_t done = 0; done < count;) {
        int size = s_channel_write(connection->channel, (const char *) bytes + done, count - done);
        if (size > 0)
            done += size;
        else if ((size < 0 && size != SSH_AGAIN) || !s_is_connected(connection->session))
            return fail(connection, CSSH_NETWORK, closed);
        else if (!wait_for_server(connection))
            return CSSH_STOPPED;
    }
    return CSSH_DONE;
}

enum cssh_outcome cssh_read(struct cssh *connection, void *bytes, size_t count)
{
    for (size_t done = 0; done < count;) {
        int size = s_channel_read_nonblocking(connection->channel, (char *) bytes + done, count - done, 0);
        if (size > 0)
            done += size;
        else if ((size < 0 && size != SSH_AGAIN) || !s_is_connected(connection->session)
                 || !s_channel_is_open(connection->channel))
            return fail(connection, CSSH_NETWORK, closed);
        else if (!wait_for_server(connection))
            return CSSH_STOPPED;
    }
    return CSSH_DONE;
}

size_t cssh_receive(struct cssh *connection, void *bytes, size_t count, bool from_errors)
{
    int size = s_channel_read_nonblocking(connection->channel, bytes, count, from_errors);
    return size > 0 ? size : 0;
}

static bool has_unread(struct cssh *connection)
{
    return s_channel_poll(connection->channel, 0) > 0 || s_channel_poll(connection->channel, 1) > 0;
}

struct cssh_state cssh_command_state(struct cssh *connection, bool waits)
{
    ssh_channel channel = connection->channel;
    if (waits && !has_unread(connection) && !(connection->state.has_ended && s_channel_is_eof(channel)))
        wait_for_server(connection);
    /* After the end of the output, only this call still handles packets. */
    s_channel_get_exit_status(channel);
    bool is_read = !has_unread(connection);
    struct cssh_state state = connection->state;
    state.is_at_end = s_channel_is_eof(channel);
    bool is_closed = !s_is_connected(connection->session) || (is_read && !s_channel_is_open(channel));
    state.is_lost = is_closed && !(state.has_ended && state.is_at_end);
    return state;
}

void cssh_end_input(struct cssh *connection) { s_channel_send_eof(connection->channel); }

void cssh_keep_alive(struct cssh *connection) { s_send_ignore(connection->session, ""); }

bool cssh_has_echoed(struct cssh *connection)
{
    return s_channel_request_env(connection->channel, "THALWEG", "") != SSH_AGAIN;
}
