import COpenSSL
import Glibc

/// Call it first in a program that uses the network.
package func prepareProcessForNetworking() {
    // A write to a closed socket or pipe is an error to handle, and must not end the process.
    signal(SIGPIPE, SIG_IGN)
    // At exit, OpenSSL would free its state under the loops that still use it.
    OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil)
}
