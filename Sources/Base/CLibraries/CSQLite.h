#ifndef THALWEG_CSQLITE_SHIM_H
#define THALWEG_CSQLITE_SHIM_H

/* SQLite's header hides the hook behind the option it is built with. Without it the program does not link. */
#ifndef SQLITE_ENABLE_PREUPDATE_HOOK
#define SQLITE_ENABLE_PREUPDATE_HOOK 1
#endif
#include <sqlite3.h>

/* For sqlite3_vtab_in. */
#define CSQLITE_OLDEST_VERSION 3038000
#if SQLITE_VERSION_NUMBER < CSQLITE_OLDEST_VERSION
#error "Thalweg needs SQLite 3.38 or later. Build on Debian 12, Ubuntu 24.04 or a later release."
#endif

/* SQLITE_TRANSIENT is a cast that Swift does not import; these let SQLite copy the bytes. */
static inline int csqlite_bind_blob_copy(
    sqlite3_stmt *statement, int index, const void *bytes, sqlite3_uint64 count)
{
    return sqlite3_bind_blob64(statement, index, bytes, count, SQLITE_TRANSIENT);
}

static inline int csqlite_bind_text_copy(
    sqlite3_stmt *statement, int index, const char *text, sqlite3_uint64 count)
{
    return sqlite3_bind_text64(statement, index, text, count, SQLITE_TRANSIENT, SQLITE_UTF8);
}

static inline void csqlite_result_text_copy(sqlite3_context *context, const char *text, sqlite3_uint64 count)
{
    sqlite3_result_text64(context, text ? text : "", count, SQLITE_TRANSIENT, SQLITE_UTF8);
}

/* SQLITE_STATIC: the caller keeps the bytes alive until the statement is bound anew or finalized. */
static inline int csqlite_bind_blob_borrowed(
    sqlite3_stmt *statement, int index, const void *bytes, sqlite3_uint64 count)
{
    return sqlite3_bind_blob64(statement, index, bytes, count, SQLITE_STATIC);
}

/* Without statistics SQLite needs no lock for each allocation. Caches get their pages one by one: otherwise each
   connection that reads anything takes twenty. Only before SQLite's first use, else it is refused. */
static inline int csqlite_configure(void)
{
    int code = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    return code != SQLITE_OK ? code : sqlite3_config(SQLITE_CONFIG_PAGECACHE, (void *)0, 0, 0);
}

/* A file of a file system interface written in Swift: what SQLite needs, and the object behind it. */
typedef struct csqlite_object_file {
    sqlite3_file base;
    void *object;
} csqlite_object_file;

/* A virtual table written in Swift, and one reading of it. */
typedef struct csqlite_object_table {
    sqlite3_vtab base;
    void *object;
} csqlite_object_table;

typedef struct csqlite_object_cursor {
    sqlite3_vtab_cursor base;
    void *object;
} csqlite_object_cursor;

static inline void csqlite_result_blob_copy(sqlite3_context *context, const void *bytes, sqlite3_uint64 count)
{
    sqlite3_result_blob64(context, bytes ? bytes : "", count, SQLITE_TRANSIENT);
}

#endif
