#include "CSMBClient.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char script[] = {
#embed "share_client.py"
    , 0};

const char *smbClientScript(void) { return (const char *) script; }
