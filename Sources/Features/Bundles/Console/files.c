// Embeds the files of this folder in the binary. A new file needs a row here.

#include "CBundlesConsole.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "assets/bundles.mjs", (const unsigned char[]){
#embed "assets/bundles.mjs"
    , 0},
    "assets/css/runs.css", (const unsigned char[]){
#embed "assets/css/runs.css"
    , 0},
    "assets/menu/bundles.mjs", (const unsigned char[]){
#embed "assets/menu/bundles.mjs"
    , 0},
    "assets/outline.mjs", (const unsigned char[]){
#embed "assets/outline.mjs"
    , 0},
    "assets/pages/bundles.mjs", (const unsigned char[]){
#embed "assets/pages/bundles.mjs"
    , 0},
    "assets/pages/run-log.mjs", (const unsigned char[]){
#embed "assets/pages/run-log.mjs"
    , 0},
    "assets/pages/run-retry.mjs", (const unsigned char[]){
#embed "assets/pages/run-retry.mjs"
    , 0},
    "assets/pages/run-steps.mjs", (const unsigned char[]){
#embed "assets/pages/run-steps.mjs"
    , 0},
    "assets/pages/run.mjs", (const unsigned char[]){
#embed "assets/pages/run.mjs"
    , 0},
    "assets/pages/runs.mjs", (const unsigned char[]){
#embed "assets/pages/runs.mjs"
    , 0},
    "assets/pages/syncs.mjs", (const unsigned char[]){
#embed "assets/pages/syncs.mjs"
    , 0},
    "assets/panels/runs.mjs", (const unsigned char[]){
#embed "assets/panels/runs.mjs"
    , 0},
    "assets/panels/syncs.mjs", (const unsigned char[]){
#embed "assets/panels/syncs.mjs"
    , 0},
    "assets/syncs.mjs", (const unsigned char[]){
#embed "assets/syncs.mjs"
    , 0},
    "assets/texts/runs.mjs", (const unsigned char[]){
#embed "assets/texts/runs.mjs"
    , 0},
    0,
};

const void *const *bundlesConsoleFiles(void) { return files; }
