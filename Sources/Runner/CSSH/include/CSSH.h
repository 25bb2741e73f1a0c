#ifndef THALWEG_CSSH_H
#define THALWEG_CSSH_H

#include <stdbool.h>
#include <stddef.h>

/* An SSH connection with one channel to the SFTP subsystem, by libssh. For one thread at a time. */
struct cssh;

enum cssh_outcome {
    CSSH_DONE,
    /* `goes_on` has returned false. */
    CSSH_STOPPED,
    CSSH_NETWORK,
    /* The two sides have no algorithm of some kind in common. */
    CSSH_NO_ALGORITHM,
    /* The private key cannot be read with its passphrase. */
    CSSH_BAD_KEY,
    CSSH_DENIED,
    CSSH_NO_SFTP
};

/* Null if libssh is not installed. While a call waits, it asks `goes_on` at least ten times a second. */
struct cssh *cssh_open(bool (*goes_on)(void *context), void *context);
void cssh_close(struct cssh *connection);

/* The reason for the last failure. */
const char *cssh_error(struct cssh *connection);

/* Connects and exchanges keys, offering a comma-separated list of host key algorithms. The caller verifies the key. */
enum cssh_outcome cssh_connect(struct cssh *connection, const char *host, const char *port, const char *host_keys);

/* After `cssh_connect`: writes the host key's SHA-256 hash, and returns its type, like "ssh-rsa". Null on failure. */
const char *cssh_host_key(struct cssh *connection, unsigned char hash[32]);

/* Logs in and starts the subsystem. All texts but the user may be null. */
enum cssh_outcome cssh_log_in(struct cssh *connection, const char *user, const char *password, const char *private_key,
                              const char *passphrase);

/* False once the server has closed the channel. */
bool cssh_is_open(struct cssh *connection);

/* Both transfer exactly `count` bytes. */
enum cssh_outcome cssh_write(struct cssh *connection, const void *bytes, size_t count);
enum cssh_outcome cssh_read(struct cssh *connection, void *bytes, size_t count);

#endif
