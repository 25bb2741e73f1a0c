#ifndef THALWEG_CLIBUV_SHIM_H
#define THALWEG_CLIBUV_SHIM_H

#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <uv.h>

/* Swift imports neither accept4 nor variadic functions. */
static inline int clibuv_accept(int listener, struct sockaddr *address, socklen_t *size)
{
    return (int)syscall(SYS_accept4, listener, address, size, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

static inline void clibuv_name_thread(const char *name)
{
    prctl(PR_SET_NAME, name);
}

#endif
