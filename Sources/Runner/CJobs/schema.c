/* libxml2 brings ICU along, so only a runner with a job that checks XML loads it. */
#include "CJobs.h"

#include <dlfcn.h>
#include <libxml/parser.h>
#include <libxml/xmlschemas.h>
#include <pthread.h>
#include <stdlib.h>

#define FUNCTIONS(DO) \
    DO(InitParser) DO(GetExternalEntityLoader) DO(SetExternalEntityLoader) DO(SetStructuredErrorFunc) \
    DO(ParserInputBufferCreateMem) DO(FreeParserInputBuffer) DO(NewIOInputStream) DO(CharStrdup) \
    DO(SchemaNewParserCtxt) DO(SchemaParse) DO(SchemaFreeParserCtxt) DO(SchemaFree) DO(SchemaNewValidCtxt) \
    DO(SchemaFreeValidCtxt) DO(SchemaSetValidStructuredErrors) DO(SchemaValidateSetLocator) DO(SchemaSAXPlug) \
    DO(SchemaSAXUnplug) DO(SchemaIsValid) DO(CreatePushParserCtxt) DO(CtxtUseOptions) DO(ParseChunk) \
    DO(FreeParserCtxt) DO(FreeDoc)

#define DECLARE(name) static __typeof__(&xml##name) x_##name;
FUNCTIONS(DECLARE)
static bool is_loaded;
static xmlExternalEntityLoader other_loader;

struct cjobs_schema {
    struct cjobs_schema_host host;
    xmlSchemaPtr schema;
    xmlSchemaValidCtxtPtr validation;
    xmlSchemaSAXPlugPtr plug;
    xmlParserCtxtPtr parser;
};

/* The check that this thread is in. libxml2 has one loader for the whole process, which takes no context. */
static _Thread_local struct cjobs_schema *current;

/* Everything that libxml2 wants to read for a check comes through here, so it opens no file and no socket itself. */
static xmlParserInputPtr fetch(const char *url, const char *id, xmlParserCtxtPtr parser)
{
    if (!current)
        return other_loader(url, id, parser);
    size_t count = 0;
    /* Only a schema may read files, not the document. */
    const char *bytes = url && !current->parser ? current->host.read(current->host.context, url, &count) : NULL;
    xmlParserInputBufferPtr buffer =
        bytes ? x_ParserInputBufferCreateMem(bytes, (int) count, XML_CHAR_ENCODING_NONE) : NULL;
    if (!buffer)
        return NULL;
    xmlParserInputPtr input = x_NewIOInputStream(parser, buffer, XML_CHAR_ENCODING_NONE);
    if (input)
        input->filename = (const char *) x_CharStrdup(url);
    else
        x_FreeParserInputBuffer(buffer);
    return input;
}

static void load(void)
{
    void *library = dlopen("libxml2.so.2", RTLD_NOW | RTLD_LOCAL);
    if (!library)
        return;
#define FIND(name) if (!(x_##name = dlsym(library, "xml" #name))) return;
    FUNCTIONS(FIND)
    x_InitParser();
    other_loader = x_GetExternalEntityLoader();
    x_SetExternalEntityLoader(fetch);
    is_loaded = true;
}

bool cjobs_schema_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_loaded;
}

static void report(void *context, const xmlError *error)
{
    struct cjobs_schema *check = context;
    if (error->level >= XML_ERR_ERROR)
        check->host.report(check->host.context, error->file, error->line, error->message ? error->message : "");
}

static void enter(struct cjobs_schema *check)
{
    current = check;
    /* The cast is for versions before 2.12, whose errors are not const. */
    x_SetStructuredErrorFunc(check, check ? (xmlStructuredErrorFunc) report : NULL);
}

static int locate(void *context, const char **file, unsigned long *line)
{
    xmlParserCtxtPtr parser = context;
    *file = NULL;
    *line = parser->input ? (unsigned long) parser->input->line : 0;
    return 0;
}

static bool prepare(struct cjobs_schema *check, const char *url)
{
    xmlSchemaParserCtxtPtr reader = x_SchemaNewParserCtxt(url);
    check->schema = reader ? x_SchemaParse(reader) : NULL;
    x_SchemaFreeParserCtxt(reader);
    if (!check->schema || !(check->validation = x_SchemaNewValidCtxt(check->schema)))
        return false;
    x_SchemaSetValidStructuredErrors(check->validation, (xmlStructuredErrorFunc) report, check);
    /* Without handlers, the parser builds no tree and learns no entities. */
    xmlSAXHandler nothing = {.initialized = XML_SAX2_MAGIC};
    if (!(check->parser = x_CreatePushParserCtxt(&nothing, check, NULL, 0, NULL)))
        return false;
    x_CtxtUseOptions(check->parser, XML_PARSE_NONET | XML_PARSE_IGNORE_ENC);
    x_SchemaValidateSetLocator(check->validation, locate, check->parser);
    check->plug = x_SchemaSAXPlug(check->validation, &check->parser->sax, &check->parser->userData);
    return check->plug != NULL;
}

struct cjobs_schema *cjobs_schema_open(const char *url, struct cjobs_schema_host host)
{
    struct cjobs_schema *check = calloc(1, sizeof *check);
    if (!check)
        return NULL;
    check->host = host;
    enter(check);
    bool is_ready = prepare(check, url);
    enter(NULL);
    if (is_ready)
        return check;
    cjobs_schema_free(check);
    return NULL;
}

bool cjobs_schema_check(struct cjobs_schema *check, const void *bytes, size_t count, bool is_last)
{
    enter(check);
    int code = x_ParseChunk(check->parser, bytes, (int) count, is_last);
    enter(NULL);
    return code == 0 && check->parser->wellFormed && x_SchemaIsValid(check->validation) == 1;
}

void cjobs_schema_free(struct cjobs_schema *check)
{
    if (check->plug)
        x_SchemaSAXUnplug(check->plug);
    if (check->parser)
        x_FreeDoc(check->parser->myDoc);
    x_FreeParserCtxt(check->parser);
    x_SchemaFreeValidCtxt(check->validation);
    x_SchemaFree(check->schema);
    free(check);
}
