/* Anybody can send a mail, and GMime has no limits of its own. So it runs in a process that may crash or run out of
 * memory: this program, started again under another name. Nothing is freed, as the process parses one mail. */
#define _GNU_SOURCE
#include "CMIME.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

static char process_name[] = "thalweg-mime";

/* Declared here, so that building needs no headers of GMime and GLib. */
#define FUNCTIONS(DO) \
    DO(void, g_mime_init, void) \
    DO(int, g_type_check_instance_is_a, void *, size_t) \
    DO(char *, g_date_time_format, void *, const char *) \
    DO(void *, g_mime_stream_fs_new_with_bounds, int, int64_t, int64_t) \
    DO(void *, g_mime_stream_pipe_new, int) \
    DO(void *, g_mime_parser_new_with_stream, void *) \
    DO(void *, g_mime_parser_construct_message, void *, void *) \
    DO(const char *, g_mime_message_get_message_id, void *) \
    DO(void *, g_mime_message_get_date, void *) \
    DO(void *, g_mime_message_get_addresses, void *, int) \
    DO(void *, g_mime_message_get_mime_part, void *) \
    DO(int, internet_address_list_length, void *) \
    DO(void *, internet_address_list_get_address, void *, int) \
    DO(const char *, internet_address_mailbox_get_addr, void *) \
    DO(size_t, internet_address_group_get_type, void) \
    DO(void *, internet_address_group_get_members, void *) \
    DO(void *, g_mime_object_get_header_list, void *) \
    DO(void *, g_mime_header_list_get_header, void *, const char *) \
    DO(const char *, g_mime_header_get_raw_value, void *) \
    DO(void *, g_mime_object_get_content_type, void *) \
    DO(char *, g_mime_content_type_get_mime_type, void *) \
    DO(const char *, g_mime_object_get_content_type_parameter, void *, const char *) \
    DO(const char *, g_mime_object_get_disposition, void *) \
    DO(const char *, g_mime_object_get_content_id, void *) \
    DO(ssize_t, g_mime_object_write_to_stream, void *, void *, void *) \
    DO(size_t, g_mime_multipart_get_type, void) \
    DO(int, g_mime_multipart_get_count, void *) \
    DO(void *, g_mime_multipart_get_part, void *, int) \
    DO(size_t, g_mime_message_part_get_type, void) \
    DO(void *, g_mime_message_part_get_message, void *) \
    DO(void *, g_mime_format_options_new, void) \
    DO(void, g_mime_format_options_set_newline_format, void *, int) \
    DO(void *, g_mime_part_get_content, void *) \
    DO(ssize_t, g_mime_data_wrapper_write_to_stream, void *, void *)

#define DECLARE(result, name, ...) static result (*name)(__VA_ARGS__);
FUNCTIONS(DECLARE)

/* Values of GMimeAddressType and GMimeNewLineFormat. */
enum { FROM = 1, REPLY_TO, TO, CC };
enum { NEWLINE_DOS = 1 };

static void put_bytes(const void *bytes, size_t count)
{
    if (write(STDOUT_FILENO, bytes, count) != (ssize_t) count)
        _exit(CMIME_CANNOT_WRITE);
}

static void begin_record(const char *name, int64_t length)
{
    put_bytes(name, strlen(name));
    put_bytes("\n", 1);
    put_bytes(&length, sizeof length);
}

static void put(const char *name, const char *value)
{
    if (!value)
        return;
    size_t length = strnlen(value, CMIME_VALUE_BYTES);
    begin_record(name, length);
    put_bytes(value, length);
}

static const char *raw_header(void *object, const char *name)
{
    void *header = g_mime_header_list_get_header(g_mime_object_get_header_list(object), name);
    return header ? g_mime_header_get_raw_value(header) : NULL;
}

static void give_up(const char *format, int number)
{
    char reason[200];
    snprintf(reason, sizeof reason, format, number);
    put("error", reason);
    _exit(0);
}

/* `room` is how many more may be written. */
static void put_addresses(const char *name, void *list, int *room)
{
    for (int place = 0; list && *room > 0 && place < internet_address_list_length(list); place++) {
        void *address = internet_address_list_get_address(list, place);
        if (g_type_check_instance_is_a(address, internet_address_group_get_type())) {
            put_addresses(name, internet_address_group_get_members(address), room);
            continue;
        }
        --*room;
        put(name, internet_address_mailbox_get_addr(address));
    }
}

static void put_headers(void *message)
{
    const char *lists[] = {[FROM] = "from", [REPLY_TO] = "replyTo", [TO] = "to", [CC] = "cc"};
    for (int kind = FROM; kind <= CC; kind++)
        put_addresses(lists[kind], g_mime_message_get_addresses(message, kind), &(int) {CMIME_ADDRESSES});
    put("messageId", g_mime_message_get_message_id(message));
    void *date = g_mime_message_get_date(message);
    put("date", date ? g_date_time_format(date, "%Y-%m-%dT%H:%M:%S%:z") : NULL);
    const char *others[] = {
        "From", "Subject", "In-Reply-To", "Auto-Submitted", "Return-Path", "Precedence", "List-Id", "List-Post",
        "List-Unsubscribe", "X-Autoreply", "X-Autorespond", "X-Failed-Recipients", NULL,
    };
    for (const char **name = others; *name; name++)
        put(*name, raw_header(message, *name));
}

static void put_content(void *part)
{
    begin_record("content", 0);
    off_t start = lseek(STDOUT_FILENO, 0, SEEK_CUR);
    void *output = g_mime_stream_pipe_new(STDOUT_FILENO), *inner;
    ssize_t result = 0;
    if (!g_type_check_instance_is_a(part, g_mime_message_part_get_type())) {
        if ((inner = g_mime_part_get_content(part)))
            result = g_mime_data_wrapper_write_to_stream(inner, output);
    } else if ((inner = g_mime_message_part_get_message(part))) {
        void *options = g_mime_format_options_new();
        g_mime_format_options_set_newline_format(options, NEWLINE_DOS);
        result = g_mime_object_write_to_stream(inner, options, output);
    }
    if (result < 0 && (errno == ENOSPC || errno == EDQUOT || errno == EIO))
        _exit(CMIME_CANNOT_WRITE);
    int64_t length = lseek(STDOUT_FILENO, 0, SEEK_CUR) - start;
    if (pwrite(STDOUT_FILENO, &length, sizeof length, start - sizeof length) != sizeof length)
        _exit(CMIME_CANNOT_WRITE);
    if (result < 0)
        give_up("a part of it cannot be decoded", 0);
}

static const char *type_of(void *part)
{
    return g_mime_content_type_get_mime_type(g_mime_object_get_content_type(part));
}

static void put_part(void *part, int depth)
{
    static int count;
    if (++count > CMIME_PARTS)
        give_up("it has more than %d parts", CMIME_PARTS);
    if (depth > CMIME_DEPTH)
        give_up("its parts are nested more than %d deep", CMIME_DEPTH);
    if (g_type_check_instance_is_a(part, g_mime_multipart_get_type())) {
        int parts = g_mime_multipart_get_count(part);
        if (parts == 0)
            give_up("it announces several parts, but their boundary is missing", 0);
        for (int place = 0; place < parts; place++)
            put_part(g_mime_multipart_get_part(part, place), depth + 1);
        return;
    }
    put("part.type", type_of(part));
    put("part.Content-Type", raw_header(part, "Content-Type"));
    put("part.Content-Disposition", raw_header(part, "Content-Disposition"));
    put("part.charset", g_mime_object_get_content_type_parameter(part, "charset"));
    put("part.disposition", g_mime_object_get_disposition(part));
    put("part.id", g_mime_object_get_content_id(part));
    put_content(part);
}

static void set_limits(void)
{
    /* The allocator may have reserved memory already. */
    unsigned long pages = 0;
    FILE *figures = fopen("/proc/self/statm", "r");
    if (figures && fscanf(figures, "%*u %*u %*u %*u %*u %lu", &pages) != 1)
        pages = 0;
    rlim_t memory = pages * sysconf(_SC_PAGESIZE) + ((rlim_t) CMIME_MEMORY_MEBIBYTES << 20);
    setrlimit(RLIMIT_DATA, &(struct rlimit) {memory, memory});
    setrlimit(RLIMIT_CPU, &(struct rlimit) {CMIME_CPU_SECONDS, CMIME_CPU_SECONDS + 5});
    setrlimit(RLIMIT_CORE, &(struct rlimit) {0, 0});
}

/* glibc calls this before `main`, with the program's arguments. */
__attribute__((constructor)) static void parse_if_asked(int count, char **arguments)
{
    if (count != 2 || strcmp(arguments[0], process_name) != 0)
        return;
    void *library = dlopen("libgmime-3.0.so.0", RTLD_LAZY | RTLD_LOCAL);
#define FIND(result, name, ...) if (!library || !(name = dlsym(library, #name))) _exit(CMIME_NO_LIBRARY);
    FUNCTIONS(FIND)
    g_mime_init();
    set_limits();
    void *input = g_mime_stream_fs_new_with_bounds(STDIN_FILENO, 0, atoll(arguments[1]));
    lseek(STDIN_FILENO, 0, SEEK_SET);
    void *message = g_mime_parser_construct_message(g_mime_parser_new_with_stream(input), NULL);
    if (!message)
        give_up("it does not begin with the headers of a mail", 0);
    put_headers(message);
    void *body = g_mime_message_get_mime_part(message);
    if (body) {
        put("type", type_of(body));
        put_part(body, 0);
    }
    _exit(0);
}

int cmime_start(int input, int64_t bytes, int output, pid_t *process)
{
    char size[24], *libraries = NULL;
    snprintf(size, sizeof size, "%lld", (long long) bytes);
    /* The rest of the environment may hold secrets. */
    for (char **entry = environ; *entry; entry++)
        if (strncmp(*entry, "LD_LIBRARY_PATH=", 16) == 0)
            libraries = *entry;
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawnattr_t attributes;
    sigset_t none;
    sigemptyset(&none);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    char *arguments[] = {process_name, size, NULL}, *environment[] = {libraries, NULL};
    int error = posix_spawn(process, "/proc/self/exe", &actions, &attributes, arguments, environment);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}
