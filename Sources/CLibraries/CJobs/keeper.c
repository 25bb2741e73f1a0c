/* The keeper is a fork of a process with threads, so it makes system calls and nothing else: no allocation, no lock.
 * That is why it is in C (decision 160). */
#define _GNU_SOURCE
#include "CJobs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* The keeper's descriptors. The program gets the first four. */
enum { INPUT, OUTPUT, ERRORS, PROGRESS, CONTROL, DIRECTORY, DESCRIPTORS };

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
}

static bool limit(int resource, uint64_t soft, uint64_t hard)
{
    return soft == 0 || setrlimit(resource, &(struct rlimit) {soft, hard}) == 0;
}

/* Returns only if it fails. */
static void become(const struct cjobs_program *program)
{
    sigset_t none;
    sigemptyset(&none);
    if (setpgid(0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && fchdir(DIRECTORY) == 0
        && limit(RLIMIT_AS, program->memory_bytes, program->memory_bytes)
        && limit(RLIMIT_CPU, program->cpu_seconds, program->cpu_seconds + 1)
        && limit(RLIMIT_FSIZE, program->file_bytes, program->file_bytes)
        && limit(RLIMIT_NOFILE, program->open_files, program->open_files) && sigprocmask(SIG_SETMASK, &none, NULL) == 0)
        execve(program->path, program->arguments, program->environment);
}

static void launch(const struct cjobs_program *program, struct cjobs_report *report)
{
    volatile int error = 0;
    pid_t child = vfork();
    if (child == 0) {
        become(program);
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

/* Leaves the keeper with these descriptors in their places, and no other of the runner's. */
static void arrange(int *descriptors)
{
    for (int place = 0; place < DESCRIPTORS; place++)
        descriptors[place] = fcntl(descriptors[place], F_DUPFD, DESCRIPTORS);
    for (int place = 0; place < DESCRIPTORS; place++) {
        if (dup3(descriptors[place], place, place < CONTROL ? 0 : O_CLOEXEC) < 0)
            _exit(1);
    }
    struct rlimit files;
    if (syscall(SYS_close_range, DESCRIPTORS, ~0U, 0) == 0 || getrlimit(RLIMIT_NOFILE, &files) != 0)
        return;
    for (rlim_t descriptor = DESCRIPTORS; descriptor < files.rlim_cur; descriptor++)
        close((int) descriptor);
}

static _Noreturn void keep(const struct cjobs_program *program, int *descriptors)
{
    arrange(descriptors);
    setsid();
    prctl(PR_SET_NAME, "job-keeper");
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    for (int number = 1; number < NSIG; number++)
        sigaction(number, &(struct sigaction) {.sa_handler = SIG_DFL}, NULL);
    sigset_t children;
    sigemptyset(&children);
    sigaddset(&children, SIGCHLD);
    int endings = signalfd(-1, &children, SFD_NONBLOCK | SFD_CLOEXEC);
    struct cjobs_report report = {.status = SIGKILL, .is_late = cjobs_now() >= program->deadline};
    if (!report.is_late)
        launch(program, &report);
    for (int place = 0; place < CONTROL; place++)
        close(place);
    if (report.program > 0 && report.error == 0) {
        send(CONTROL, &report, sizeof report, MSG_NOSIGNAL);
        watch(program, endings, &report);
    }
    sweep(&report);
    report.is_over = true;
    send(CONTROL, &report, sizeof report, MSG_NOSIGNAL);
    _exit(0);
}

int cjobs_start(const struct cjobs_program *program, struct cjobs_keeper *keeper)
{
    int own[DIRECTORY], theirs[DESCRIPTORS] = {[DIRECTORY] = program->directory}, made = 0, ends[2];
    for (; made < DIRECTORY; made++) {
        if ((made == CONTROL ? socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) : pipe2(ends, O_CLOEXEC)))
            break;
        own[made] = ends[made == INPUT];
        theirs[made] = ends[made != INPUT];
        fcntl(own[made], F_SETFL, O_NONBLOCK);
    }
    pid_t child = -1;
    int error = errno;
    if (made == DIRECTORY) {
        /* The keeper never runs a handler of the runner's, and only SIGKILL ends it. */
        sigset_t all, before;
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before);
        if ((child = fork()) == 0)
            keep(program, theirs);
        error = errno;
        pthread_sigmask(SIG_SETMASK, &before, NULL);
    }
    for (int place = 0; place < made; place++) {
        close(theirs[place]);
        if (child < 0)
            close(own[place]);
    }
    if (child < 0)
        return error;
    *keeper = (struct cjobs_keeper) {child, own[INPUT], own[OUTPUT], own[ERRORS], own[PROGRESS], own[CONTROL]};
    return 0;
}
