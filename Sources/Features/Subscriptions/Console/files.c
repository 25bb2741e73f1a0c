// Embeds the files of this folder in the binary. A new file needs a row here.

#include "CSubscriptionsConsole.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "assets/menu/subscriptions.mjs", (const unsigned char[]){
#embed "assets/menu/subscriptions.mjs"
    , 0},
    "assets/pages/subscriptions.mjs", (const unsigned char[]){
#embed "assets/pages/subscriptions.mjs"
    , 0},
    "assets/pages/webhook-secret.mjs", (const unsigned char[]){
#embed "assets/pages/webhook-secret.mjs"
    , 0},
    "assets/panels/subscriptions.mjs", (const unsigned char[]){
#embed "assets/panels/subscriptions.mjs"
    , 0},
    "assets/subscriptions.mjs", (const unsigned char[]){
#embed "assets/subscriptions.mjs"
    , 0},
    "assets/texts/subscriptions.mjs", (const unsigned char[]){
#embed "assets/texts/subscriptions.mjs"
    , 0},
    0,
};

const void *const *subscriptionsConsoleFiles(void) { return files; }
