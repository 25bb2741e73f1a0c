// Embeds the files of Sources/Web/Console/Site in the binary. A new file needs a row here.

#include "CConsoleSite.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "assets/api.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/api.mjs"
    , 0},
    "assets/charts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/charts.mjs"
    , 0},
    "assets/clusters.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/clusters.mjs"
    , 0},
    "assets/conflicts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/conflicts.mjs"
    , 0},
    "assets/console.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/console.mjs"
    , 0},
    "assets/css/base.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/base.css"
    , 0},
    "assets/css/diagram.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/diagram.css"
    , 0},
    "assets/css/frame.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/frame.css"
    , 0},
    "assets/css/menu.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/menu.css"
    , 0},
    "assets/css/pages.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/pages.css"
    , 0},
    "assets/css/parts.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/parts.css"
    , 0},
    "assets/css/resources.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/resources.css"
    , 0},
    "assets/css/tables.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/tables.css"
    , 0},
    "assets/css/time-chart.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/time-chart.css"
    , 0},
    "assets/css/upkeep.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/upkeep.css"
    , 0},
    "assets/csv.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/csv.mjs"
    , 0},
    "assets/declared.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/declared.mjs"
    , 0},
    "assets/difference.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/difference.mjs"
    , 0},
    "assets/element.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/element.mjs"
    , 0},
    "assets/events.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/events.mjs"
    , 0},
    "assets/figures.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/figures.mjs"
    , 0},
    "assets/forms.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/forms.mjs"
    , 0},
    "assets/frame.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/frame.mjs"
    , 0},
    "assets/help.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/help.mjs"
    , 0},
    "assets/icon.svg", (const unsigned char[]){
#embed "../Console/Site/assets/icon.svg"
    , 0},
    "assets/json.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/json.mjs"
    , 0},
    "assets/keys.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/keys.mjs"
    , 0},
    "assets/list-table.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/list-table.mjs"
    , 0},
    "assets/lists.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/lists.mjs"
    , 0},
    "assets/live.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/live.mjs"
    , 0},
    "assets/locale.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/locale.mjs"
    , 0},
    "assets/log.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/log.mjs"
    , 0},
    "assets/login.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/login.mjs"
    , 0},
    "assets/main.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/main.mjs"
    , 0},
    "assets/menu.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/menu.mjs"
    , 0},
    "assets/menu/about.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/menu/about.mjs"
    , 0},
    "assets/notices.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/notices.mjs"
    , 0},
    "assets/pages.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages.mjs"
    , 0},
    "assets/pages/about.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/about.mjs"
    , 0},
    "assets/parts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/parts.mjs"
    , 0},
    "assets/render.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/render.mjs"
    , 0},
    "assets/resources.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/resources.mjs"
    , 0},
    "assets/rights.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/rights.mjs"
    , 0},
    "assets/route.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/route.mjs"
    , 0},
    "assets/rule-lines.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/rule-lines.mjs"
    , 0},
    "assets/tenant-choice.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/tenant-choice.mjs"
    , 0},
    "assets/tenants.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/tenants.mjs"
    , 0},
    "assets/text.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/text.mjs"
    , 0},
    "assets/texts/pages.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/pages.mjs"
    , 0},
    "assets/texts/resources.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/resources.mjs"
    , 0},
    "assets/texts/saving.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/saving.mjs"
    , 0},
    "assets/texts/states.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/states.mjs"
    , 0},
    "assets/time-chart.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/time-chart.mjs"
    , 0},
    "assets/variable-filter.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/variable-filter.mjs"
    , 0},
    "index.html", (const unsigned char[]){
#embed "../Console/Site/index.html"
    , 0},
    0,
};

const void *const *consoleShellFiles(void) { return files; }
