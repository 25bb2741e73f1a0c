// Embeds the files of this folder in the binary. A new file needs a row here.

#include "CInsightConsole.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "assets/css/insight.css", (const unsigned char[]){
#embed "assets/css/insight.css"
    , 0},
    "assets/menu/insight.mjs", (const unsigned char[]){
#embed "assets/menu/insight.mjs"
    , 0},
    "assets/pages/forecast.mjs", (const unsigned char[]){
#embed "assets/pages/forecast.mjs"
    , 0},
    "assets/pages/insight-charts.mjs", (const unsigned char[]){
#embed "assets/pages/insight-charts.mjs"
    , 0},
    "assets/pages/insight-tables.mjs", (const unsigned char[]){
#embed "assets/pages/insight-tables.mjs"
    , 0},
    "assets/pages/insight.mjs", (const unsigned char[]){
#embed "assets/pages/insight.mjs"
    , 0},
    "assets/pages/story.mjs", (const unsigned char[]){
#embed "assets/pages/story.mjs"
    , 0},
    "assets/texts/story.mjs", (const unsigned char[]){
#embed "assets/texts/story.mjs"
    , 0},
    "assets/texts/insight.mjs", (const unsigned char[]){
#embed "assets/texts/insight.mjs"
    , 0},
    0,
};

const void *const *insightConsoleFiles(void) { return files; }
