// Embeds the files of this folder in the binary. A new file needs a row here.

#include "CClusterAdminConsole.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "assets/menu/cluster.mjs", (const unsigned char[]){
#embed "assets/menu/cluster.mjs"
    , 0},
    "assets/pages/cluster.mjs", (const unsigned char[]){
#embed "assets/pages/cluster.mjs"
    , 0},
    "assets/pages/nodes.mjs", (const unsigned char[]){
#embed "assets/pages/nodes.mjs"
    , 0},
    "assets/pages/upkeep.mjs", (const unsigned char[]){
#embed "assets/pages/upkeep.mjs"
    , 0},
    "assets/texts/upkeep.mjs", (const unsigned char[]){
#embed "assets/texts/upkeep.mjs"
    , 0},
    0,
};

const void *const *clusterAdminConsoleFiles(void) { return files; }
