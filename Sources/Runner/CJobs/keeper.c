/* The keeper is a fork of a process with threads, so it makes system calls and nothing else: no allocation, no lock.
 * That is why it is in C (docs/internals/runners.md). It runs one program after the other: that fork is dear. */
#define _GNU_SOURCE
#include "CJobs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* What comes with an order. The program gets the first four, under these numbers. */
enum { INPUT, OUTPUT, ERRORS, PROGRESS, DIRECTORY, TEXTS, DESCRIPTORS };

/* The keeper's end of its socket. It has the numbers below, too, so that nothing of an order lands there. */
enum { CONTROL = PROGRESS + 1 };

/* The file TEXTS has room for the pointers to the arguments and the environment, then the path and these texts. */
struct order {
    /* Without its pointers and its folder. */
    struct cjobs_program program;
    size_t arguments, variables, bytes;
};

union rights {
    struct cmsghdr head;
    char room[CMSG_SPACE(DESCRIPTORS * sizeof(int))];
};

/* What cannot be killed, like a process that hangs in a disk or belongs to another user, is given up after this. */
static const int64_t sweep_milliseconds = 5000;

static pid_t number_at(const char *text)
{
    pid_t number = 0;
    for (; *text >= '0' && *text <= '9'; text++)
        number = number * 10 + (*text - '0');
    return number;
}

static pid_t parent_of(int processes, const char *name)
{
    char path[32], text[256];
    size_t length = strlen(name);
    if (length > 16)
        return 0;
    memcpy(path, name, length);
    memcpy(path + length, "/stat", 6);
    int file = openat(processes, path, O_RDONLY);
    if (file < 0)
        return 0;
    ssize_t count = read(file, text, sizeof text - 1);
    close(file);
    text[count > 0 ? count : 0] = 0;
    /* "PID (NAME) STATE PARENT", where the name may hold anything. */
    const char *end = strrchr(text, ')');
    return end && strlen(end) > 4 ? number_at(end + 4) : 0;
}

/* A child's number is not given away before it is reaped, so this hits nobody else. */
static void kill_children(void)
{
    int processes = open("/proc", O_RDONLY | O_DIRECTORY);
    _Alignas(struct dirent64) char entries[4096];
    pid_t self = getpid();
    for (ssize_t count; (count = getdents64(processes, entries, sizeof entries)) > 0;) {
        for (ssize_t place = 0; place < count; place += ((struct dirent64 *) (entries + place))->d_reclen) {
            const char *name = ((struct dirent64 *) (entries + place))->d_name;
            pid_t process = number_at(name);
            if (process > 1 && parent_of(processes, name) == self) {
                kill(-process, SIGKILL);
                kill(process, SIGKILL);
            }
        }
    }
    close(processes);
}

/* Returns whether children are left. */
static bool reap(struct cjobs_report *report, int *others)
{
    int status;
    pid_t child;
    while ((child = waitpid(-1, &status, WNOHANG | __WALL)) > 0) {
        if (child == report->program) {
            report->status = status;
            report->is_over = true;
        } else {
            ++*others;
        }
    }
    return child == 0;
}

/* The children of whoever is killed become the keeper's own, until there are none. */
static void sweep(struct cjobs_report *report)
{
    int64_t end = cjobs_now() + sweep_milliseconds;
    while (reap(report, &report->leftovers) && cjobs_now() < end) {
        kill_children();
        poll(NULL, 0, 2);
    }
    report->is_idle = !reap(report, &report->leftovers);
}

static bool limit(int resource, uint64_t soft, uint64_t hard)
{
    return soft == 0 || setrlimit(resource, &(struct rlimit) {soft, hard}) == 0;
}

/* Returns only if it fails. */
static void become(const struct cjobs_program *program, const int *descriptors)
{
    for (int place = 0; place < CONTROL; place++) {
        if (dup2(descriptors[place], place) < 0)
            return;
    }
    sigset_t none;
    sigemptyset(&none);
    if (setpgid(0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && fchdir(descriptors[DIRECTORY]) == 0
        && limit(RLIMIT_AS, program->memory_bytes, program->memory_bytes)
        && limit(RLIMIT_CPU, program->cpu_seconds, program->cpu_seconds + 1)
        && limit(RLIMIT_FSIZE, program->file_bytes, program->file_bytes)
        && limit(RLIMIT_NOFILE, program->open_files, program->open_files) && sigprocmask(SIG_SETMASK, &none, NULL) == 0)
        execve(program->path, program->arguments, program->environment);
}

static void launch(const struct cjobs_program *program, const int *descriptors, struct cjobs_report *report)
{
    volatile int error = 0;
    pid_t child = vfork();
    if (child == 0) {
        become(program, descriptors);
        error = errno;
        _exit(127);
    }
    report->error = child < 0 ? errno : error;
    report->program = child;
}

/* Waits until the program has ended, or has to be killed. */
static void watch(const struct cjobs_program *program, int endings, struct cjobs_report *report)
{
    int64_t deadline = program->deadline, end = INT64_MAX, message;
    struct signalfd_siginfo ending;
    for (int orphans = 0; reap(report, &orphans) && !report->is_over; orphans = 0) {
        ssize_t count;
        while ((count = recv(CONTROL, &message, sizeof message, MSG_DONTWAIT)) == sizeof message) {
            if (message > 0) {
                deadline = message;
            } else if (end == INT64_MAX) {
                end = cjobs_now() + program->grace;
                kill(-report->program, SIGTERM);
            }
        }
        int64_t now = cjobs_now(), left = (deadline < end ? deadline : end) - now;
        report->is_late = now >= deadline;
        if (count >= 0 || errno != EAGAIN || left <= 0)
            return;
        /* Not for long: poll does not count the time that the machine sleeps. */
        struct pollfd sources[] = {{CONTROL, POLLIN, 0}, {endings, POLLIN, 0}};
        poll(sources, 2, left < 250 ? (int) left : 250);
        while (read(endings, &ending, sizeof ending) > 0) {}
    }
}

/* Leaves the keeper with its socket, and no other descriptor of the runner's. */
static void arrange(int control)
{
    control = fcntl(control, F_DUPFD, CONTROL + 1);
    for (int place = 0; place <= CONTROL; place++) {
        if (dup3(control, place, O_CLOEXEC) < 0)
            _exit(1);
    }
    struct rlimit files;
    if (syscall(SYS_close_range, CONTROL + 1, ~0U, 0) == 0 || getrlimit(RLIMIT_NOFILE, &files) != 0)
        return;
    for (rlim_t descriptor = CONTROL + 1; descriptor < files.rlim_cur; descriptor++)
        close((int) descriptor);
}

/* Returns false when the runner is gone, or has had nothing to do for long. */
static bool await_order(struct order *order, int *descriptors)
{
    while (poll(&(struct pollfd) {CONTROL, POLLIN, 0}, 1, 2 * CJOBS_IDLE_MILLISECONDS) > 0) {
        union rights rights;
        struct iovec piece = {order, sizeof *order};
        struct msghdr message = {
            .msg_iov = &piece, .msg_iovlen = 1, .msg_control = &rights, .msg_controllen = sizeof rights};
        ssize_t count = recvmsg(CONTROL, &message, MSG_CMSG_CLOEXEC);
        /* It was meant for the program before. */
        if (count == sizeof(int64_t))
            continue;
        if (count != sizeof *order || message.msg_controllen == 0
            || rights.head.cmsg_len != CMSG_LEN(DESCRIPTORS * sizeof(int)))
            return false;
        memcpy(descriptors, CMSG_DATA(&rights.head), DESCRIPTORS * sizeof(int));
        return true;
    }
    return false;
}

static void launch_order(struct order *order, const int *descriptors, struct cjobs_report *report)
{
    char **pointers = mmap(NULL, order->bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE, descriptors[TEXTS], 0);
    if (pointers == MAP_FAILED) {
        report->error = errno;
        return;
    }
    size_t count = order->arguments + order->variables + 2;
    char *text = (char *) (pointers + count);
    order->program.path = text;
    for (size_t place = 0; place < count - 1; place++) {
        if (place != order->arguments)
            pointers[place] = text += strlen(text) + 1;
    }
    order->program.arguments = pointers;
    order->program.environment = pointers + order->arguments + 1;
    launch(&order->program, descriptors, report);
    munmap(pointers, order->bytes);
}

static _Noreturn void keep(int control)
{
    arrange(control);
    setsid();
    prctl(PR_SET_NAME, "job-keeper");
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    for (int number = 1; number < NSIG; number++)
        sigaction(number, &(struct sigaction) {.sa_handler = SIG_DFL}, NULL);
    sigset_t children;
    sigemptyset(&children);
    sigaddset(&children, SIGCHLD);
    int endings = signalfd(-1, &children, SFD_NONBLOCK | SFD_CLOEXEC), descriptors[DESCRIPTORS];
    struct order order;
    struct cjobs_report report = {.is_idle = true};
    while (report.is_idle && await_order(&order, descriptors)) {
        report = (struct cjobs_report) {.status = SIGKILL, .is_late = cjobs_now() >= order.program.deadline};
        if (!report.is_late)
            launch_order(&order, descriptors, &report);
        for (int place = 0; place < DESCRIPTORS; place++)
            close(descriptors[place]);
        if (report.program > 0 && report.error == 0) {
            send(CONTROL, &report, sizeof report, MSG_NOSIGNAL);
            watch(&order.program, endings, &report);
        }
        sweep(&report);
        report.is_over = true;
        send(CONTROL, &report, sizeof report, MSG_NOSIGNAL);
    }
    _exit(0);
}

/* From here on: the runner's side. */

int cjobs_hire(struct cjobs_keeper *keeper)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return errno;
    /* The keeper never runs a handler of the runner's, and only SIGKILL ends it. */
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t child = fork();
    if (child == 0)
        keep(ends[1]);
    int error = errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(ends[1]);
    if (child < 0) {
        close(ends[0]);
        return error;
    }
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    *keeper = (struct cjobs_keeper) {.identifier = child, .control = ends[0]};
    return 0;
}

/* Returns the file, or -1. They go by a file because they may be longer than a message. */
static int write_texts(const struct cjobs_program *program, struct order *order)
{
    size_t bytes = strlen(program->path) + 1;
    while (program->arguments[order->arguments])
        bytes += strlen(program->arguments[order->arguments++]) + 1;
    while (program->environment[order->variables])
        bytes += strlen(program->environment[order->variables++]) + 1;
    size_t room = (order->arguments + order->variables + 2) * sizeof(char *);
    order->bytes = room + bytes;
    char *block = calloc(1, order->bytes);
    if (!block)
        return -1;
    char *end = stpcpy(block + room, program->path);
    for (size_t place = 0; place < order->arguments; place++)
        end = stpcpy(end + 1, program->arguments[place]);
    for (size_t place = 0; place < order->variables; place++)
        end = stpcpy(end + 1, program->environment[place]);
    int file = memfd_create("job", MFD_CLOEXEC);
    if (file >= 0 && write(file, block, order->bytes) != (ssize_t) order->bytes) {
        close(file);
        file = -1;
        errno = ENOMEM;
    }
    free(block);
    return file;
}

static bool send_order(int control, struct order *order, const int *descriptors)
{
    union rights rights = {.room = {0}};
    rights.head.cmsg_len = CMSG_LEN(DESCRIPTORS * sizeof(int));
    rights.head.cmsg_level = SOL_SOCKET;
    rights.head.cmsg_type = SCM_RIGHTS;
    memcpy(CMSG_DATA(&rights.head), descriptors, DESCRIPTORS * sizeof(int));
    struct iovec piece = {order, sizeof *order};
    struct msghdr message = {
        .msg_iov = &piece, .msg_iovlen = 1, .msg_control = &rights, .msg_controllen = sizeof rights};
    return sendmsg(control, &message, MSG_NOSIGNAL) == sizeof *order;
}

int cjobs_start(const struct cjobs_program *program, struct cjobs_keeper *keeper)
{
    struct order order = {.program = *program};
    int own[DIRECTORY], theirs[DESCRIPTORS] = {[DIRECTORY] = program->directory}, made = 0, ends[2];
    if ((theirs[TEXTS] = write_texts(program, &order)) < 0)
        return errno;
    for (; made < DIRECTORY && pipe2(ends, O_CLOEXEC) == 0; made++) {
        own[made] = ends[made == INPUT];
        theirs[made] = ends[made != INPUT];
        fcntl(own[made], F_SETFL, O_NONBLOCK);
    }
    int error = made == DIRECTORY && send_order(keeper->control, &order, theirs) ? 0 : errno;
    close(theirs[TEXTS]);
    for (int place = 0; place < made; place++) {
        close(theirs[place]);
        if (error != 0)
            close(own[place]);
    }
    if (error == 0)
        *keeper = (struct cjobs_keeper) {
            keeper->identifier, own[INPUT], own[OUTPUT], own[ERRORS], own[PROGRESS], keeper->control};
    return error;
}
