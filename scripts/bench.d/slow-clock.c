// Makes time pass SLOWDOWN times more slowly for a program that loads this with LD_PRELOAD: its clocks and its waits.
// `scripts/bench instructions` compiles it. libfaketime would break the timers of libdispatch.
//
// SLOWDOWN and EPOCH are compiler definitions. EPOCH is the Unix time at which the slow and the real clock agree, so
// all processes have the same time.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define SECOND 1000000000L
#define REAL(name) ({ static __typeof__(name) *found; found ?: (found = dlsym(RTLD_NEXT, #name)); })

// Only the real-time clock has values this large. Durations and monotonic clocks are scaled from zero.
static long origin(struct timespec time) { return time.tv_sec > EPOCH / 2 ? EPOCH : 0; }

static struct timespec slowed(struct timespec real) {
    long since = ((real.tv_sec - origin(real)) * SECOND + real.tv_nsec) / SLOWDOWN;
    return (struct timespec){origin(real) + since / SECOND, since % SECOND};
}

static struct timespec stretched(struct timespec slow) {
    if (slow.tv_sec > 2L * EPOCH) return slow; // Stands for "never".
    long nanoseconds = slow.tv_nsec * SLOWDOWN;
    return (struct timespec){
        origin(slow) + (slow.tv_sec - origin(slow)) * SLOWDOWN + nanoseconds / SECOND, nanoseconds % SECOND};
}

static int stretched_milliseconds(int slow) { return slow > 0 && slow < 1 << 24 ? slow * SLOWDOWN : slow; }

// The allocator reads the clock, and dlsym allocates, so this makes the system call itself.
int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    if (result == 0) *time = slowed(*time);
    return result;
}

int gettimeofday(struct timeval *time, void *zone) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

int nanosleep(const struct timespec *duration, struct timespec *rest) {
    struct timespec real = stretched(*duration);
    int result = REAL(nanosleep)(&real, rest);
    if (result != 0 && rest) *rest = slowed(*rest);
    return result;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    struct timespec real = stretched(*deadline);
    return REAL(pthread_cond_timedwait)(condition, mutex, &real);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    struct timespec real = stretched(*deadline);
    return REAL(sem_timedwait)(semaphore, &real);
}

int timerfd_settime(int timer, int flags, const struct itimerspec *value, struct itimerspec *old) {
    struct itimerspec real = {stretched(value->it_interval), stretched(value->it_value)};
    return REAL(timerfd_settime)(timer, flags, &real, old);
}

int epoll_wait(int poller, struct epoll_event *events, int count, int milliseconds) {
    return REAL(epoll_wait)(poller, events, count, stretched_milliseconds(milliseconds));
}

int poll(struct pollfd *watched, nfds_t count, int milliseconds) {
    return REAL(poll)(watched, count, stretched_milliseconds(milliseconds));
}
