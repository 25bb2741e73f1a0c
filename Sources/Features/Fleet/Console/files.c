// Embeds the files of this folder in the binary. A new file needs a row here.

#include "CFleetConsole.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "assets/menu/fleet.mjs", (const unsigned char[]){
#embed "assets/menu/fleet.mjs"
    , 0},
    "assets/pages/fleet.mjs", (const unsigned char[]){
#embed "assets/pages/fleet.mjs"
    , 0},
    "assets/texts/fleet.mjs", (const unsigned char[]){
#embed "assets/texts/fleet.mjs"
    , 0},
    0,
};

const void *const *fleetConsoleFiles(void) { return files; }
