/* libarchive brings a dozen libraries along, so only a runner with a job that needs it loads it. */
#define _GNU_SOURCE
#include "CJobs.h"

#include <archive.h>
#include <archive_entry.h>
#include <dlfcn.h>
#include <locale.h>
#include <pthread.h>

#define FUNCTIONS(DO) \
    DO(error_string) DO(errno) DO(free) DO(write_new) DO(write_set_format_zip) DO(write_set_format_pax_restricted) \
    DO(write_add_filter_gzip) DO(write_open_fd) DO(write_header) DO(write_data) DO(write_close) DO(read_new) \
    DO(read_support_format_zip) DO(read_support_format_tar) DO(read_support_filter_gzip) DO(read_open_fd) \
    DO(read_next_header) DO(read_data) DO(entry_new) DO(entry_free) DO(entry_set_pathname) DO(entry_set_size) \
    DO(entry_set_mode) DO(entry_set_mtime) DO(entry_pathname) DO(entry_filetype) DO(entry_hardlink) \
    DO(write_set_options) DO(write_set_passphrase) DO(read_add_passphrase)

#define DECLARE(name) static __typeof__(&archive_##name) a_##name;
FUNCTIONS(DECLARE)
static bool is_loaded;
/* libarchive takes the encoding of names from the locale. */
static locale_t unicode;

static void load(void)
{
    void *library = dlopen("libarchive.so.13", RTLD_NOW | RTLD_LOCAL);
    if (!library)
        return;
#define FIND(name) if (!(a_##name = dlsym(library, "archive_" #name))) return;
    FUNCTIONS(FIND)
    unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    is_loaded = true;
}

bool cjobs_archive_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    if (unicode)
        uselocale(unicode);
    return is_loaded;
}

#define ARCHIVE ((struct archive *) archive)

const char *cjobs_archive_error(struct cjobs_archive *archive, int *number)
{
    const char *text = a_error_string(ARCHIVE);
    *number = a_errno(ARCHIVE);
    return text ? text : "the archive is damaged";
}

static struct cjobs_archive *opened(struct archive *archive, bool is_open)
{
    if (!is_open)
        a_free(archive);
    return is_open ? (struct cjobs_archive *) archive : NULL;
}

struct cjobs_archive *cjobs_archive_create(int file, enum cjobs_format format, const char *encryption,
                                           const char *password)
{
    struct archive *archive = a_write_new();
    bool is_zip = format == CJOBS_ZIP || format == CJOBS_ZIP32;
    return opened(archive, archive
        && (is_zip ? a_write_set_format_zip : a_write_set_format_pax_restricted)(archive) == ARCHIVE_OK
        && (format != CJOBS_ZIP32 || a_write_set_options(archive, "zip:!zip64") == ARCHIVE_OK)
        && (format != CJOBS_TAR_GZIP || a_write_add_filter_gzip(archive) == ARCHIVE_OK)
        && (!password || (a_write_set_options(archive, encryption) == ARCHIVE_OK
                          && a_write_set_passphrase(archive, password) == ARCHIVE_OK))
        && a_write_open_fd(archive, file) == ARCHIVE_OK);
}

bool cjobs_archive_begin(struct cjobs_archive *archive, const char *name, int64_t size, int64_t modified)
{
    struct archive_entry *entry = a_entry_new();
    if (!entry)
        return false;
    a_entry_set_pathname(entry, name);
    if (size >= 0)
        a_entry_set_size(entry, size);
    a_entry_set_mode(entry, AE_IFREG | 0644);
    a_entry_set_mtime(entry, modified, 0);
    int result = a_write_header(ARCHIVE, entry);
    a_entry_free(entry);
    return result >= ARCHIVE_WARN;
}

bool cjobs_archive_write(struct cjobs_archive *archive, const void *bytes, size_t count)
{
    return a_write_data(ARCHIVE, bytes, count) == (ssize_t) count;
}

bool cjobs_archive_finish(struct cjobs_archive *archive)
{
    return a_write_close(ARCHIVE) == ARCHIVE_OK;
}

struct cjobs_archive *cjobs_archive_open(int file, const char *password)
{
    struct archive *archive = a_read_new();
    return opened(archive, archive && a_read_support_format_zip(archive) == ARCHIVE_OK
        && a_read_support_format_tar(archive) == ARCHIVE_OK && a_read_support_filter_gzip(archive) == ARCHIVE_OK
        && (!password || a_read_add_passphrase(archive, password) == ARCHIVE_OK)
        && a_read_open_fd(archive, file, 1 << 16) == ARCHIVE_OK);
}

enum cjobs_entry cjobs_archive_next(struct cjobs_archive *archive, const char **name)
{
    struct archive_entry *entry;
    int result = a_read_next_header(ARCHIVE, &entry);
    if (result == ARCHIVE_EOF)
        return CJOBS_END;
    if ((result != ARCHIVE_OK && result != ARCHIVE_WARN) || !(*name = a_entry_pathname(entry)))
        return CJOBS_FAILED;
    if (a_entry_filetype(entry) == AE_IFDIR)
        return CJOBS_FOLDER;
    return a_entry_filetype(entry) == AE_IFREG && !a_entry_hardlink(entry) ? CJOBS_FILE : CJOBS_OTHER;
}

ssize_t cjobs_archive_read(struct cjobs_archive *archive, void *bytes, size_t count)
{
    return a_read_data(ARCHIVE, bytes, count);
}

void cjobs_archive_free(struct cjobs_archive *archive)
{
    a_free(ARCHIVE);
}
