// The files of Sources/Web/Console/Site, so that the one binary has them. A new file needs a row here; they are texts.

#include "CConsoleSite.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const struct ConsoleSiteFile files[] = {
    {"index.html", (const unsigned char[]){
#embed "../Console/Site/index.html"
    , 0}},
    {"assets/api.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/api.mjs"
    , 0}},
    {"assets/charts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/charts.mjs"
    , 0}},
    {"assets/clusters.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/clusters.mjs"
    , 0}},
    {"assets/console.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/console.mjs"
    , 0}},
    {"assets/css/base.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/base.css"
    , 0}},
    {"assets/css/diagram.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/diagram.css"
    , 0}},
    {"assets/css/frame.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/frame.css"
    , 0}},
    {"assets/css/pages.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/pages.css"
    , 0}},
    {"assets/css/parts.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/parts.css"
    , 0}},
    {"assets/css/tables.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/tables.css"
    , 0}},
    {"assets/css/upkeep.css", (const unsigned char[]){
#embed "../Console/Site/assets/css/upkeep.css"
    , 0}},
    {"assets/diagram/badges.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/badges.mjs"
    , 0}},
    {"assets/diagram/canvas.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/canvas.mjs"
    , 0}},
    {"assets/diagram/edges.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/edges.mjs"
    , 0}},
    {"assets/diagram/interchange.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/interchange.mjs"
    , 0}},
    {"assets/diagram/layering.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/layering.mjs"
    , 0}},
    {"assets/diagram/layout.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/layout.mjs"
    , 0}},
    {"assets/diagram/lettering.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/lettering.mjs"
    , 0}},
    {"assets/diagram/model.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/model.mjs"
    , 0}},
    {"assets/diagram/overview.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/overview.mjs"
    , 0}},
    {"assets/diagram/scene.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/scene.mjs"
    , 0}},
    {"assets/diagram/shapes.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/shapes.mjs"
    , 0}},
    {"assets/diagram/symbols.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/symbols.mjs"
    , 0}},
    {"assets/diagram/walking.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/walking.mjs"
    , 0}},
    {"assets/diagram/xml.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/diagram/xml.mjs"
    , 0}},
    {"assets/drawing.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/drawing.mjs"
    , 0}},
    {"assets/element.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/element.mjs"
    , 0}},
    {"assets/events.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/events.mjs"
    , 0}},
    {"assets/figures.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/figures.mjs"
    , 0}},
    {"assets/forms.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/forms.mjs"
    , 0}},
    {"assets/frame.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/frame.mjs"
    , 0}},
    {"assets/help.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/help.mjs"
    , 0}},
    {"assets/icon.svg", (const unsigned char[]){
#embed "../Console/Site/assets/icon.svg"
    , 0}},
    {"assets/json.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/json.mjs"
    , 0}},
    {"assets/keys.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/keys.mjs"
    , 0}},
    {"assets/lists.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/lists.mjs"
    , 0}},
    {"assets/live.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/live.mjs"
    , 0}},
    {"assets/login.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/login.mjs"
    , 0}},
    {"assets/main.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/main.mjs"
    , 0}},
    {"assets/metrics.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/metrics.mjs"
    , 0}},
    {"assets/models.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/models.mjs"
    , 0}},
    {"assets/notices.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/notices.mjs"
    , 0}},
    {"assets/pages.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages.mjs"
    , 0}},
    {"assets/pages/about.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/about.mjs"
    , 0}},
    {"assets/pages/accounts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/accounts.mjs"
    , 0}},
    {"assets/pages/alarms.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/alarms.mjs"
    , 0}},
    {"assets/pages/audit.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/audit.mjs"
    , 0}},
    {"assets/pages/bulk.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/bulk.mjs"
    , 0}},
    {"assets/pages/causes.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/causes.mjs"
    , 0}},
    {"assets/pages/changes.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/changes.mjs"
    , 0}},
    {"assets/pages/cluster.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/cluster.mjs"
    , 0}},
    {"assets/pages/drills.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/drills.mjs"
    , 0}},
    {"assets/pages/fleet.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/fleet.mjs"
    , 0}},
    {"assets/pages/grants.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/grants.mjs"
    , 0}},
    {"assets/pages/incidents.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/incidents.mjs"
    , 0}},
    {"assets/pages/instance-parts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/instance-parts.mjs"
    , 0}},
    {"assets/pages/instance.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/instance.mjs"
    , 0}},
    {"assets/pages/instances.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/instances.mjs"
    , 0}},
    {"assets/pages/jobs.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/jobs.mjs"
    , 0}},
    {"assets/pages/messages.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/messages.mjs"
    , 0}},
    {"assets/pages/nodes.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/nodes.mjs"
    , 0}},
    {"assets/pages/operations.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/operations.mjs"
    , 0}},
    {"assets/pages/overlays.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/overlays.mjs"
    , 0}},
    {"assets/pages/overview.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/overview.mjs"
    , 0}},
    {"assets/pages/process.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/process.mjs"
    , 0}},
    {"assets/pages/processes.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/processes.mjs"
    , 0}},
    {"assets/pages/quotas.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/quotas.mjs"
    , 0}},
    {"assets/pages/resolution.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/resolution.mjs"
    , 0}},
    {"assets/pages/selection.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/selection.mjs"
    , 0}},
    {"assets/pages/start.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/start.mjs"
    , 0}},
    {"assets/pages/tasks.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/tasks.mjs"
    , 0}},
    {"assets/pages/tree.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/tree.mjs"
    , 0}},
    {"assets/pages/upkeep.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/upkeep.mjs"
    , 0}},
    {"assets/pages/variables.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/variables.mjs"
    , 0}},
    {"assets/pages/views.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/pages/views.mjs"
    , 0}},
    {"assets/parts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/parts.mjs"
    , 0}},
    {"assets/render.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/render.mjs"
    , 0}},
    {"assets/rights.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/rights.mjs"
    , 0}},
    {"assets/route.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/route.mjs"
    , 0}},
    {"assets/text.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/text.mjs"
    , 0}},
    {"assets/texts/accounts.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/accounts.mjs"
    , 0}},
    {"assets/texts/elements.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/elements.mjs"
    , 0}},
    {"assets/texts/instances.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/instances.mjs"
    , 0}},
    {"assets/texts/pages.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/pages.mjs"
    , 0}},
    {"assets/texts/states.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/states.mjs"
    , 0}},
    {"assets/texts/upkeep.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/upkeep.mjs"
    , 0}},
    {"assets/texts/work.mjs", (const unsigned char[]){
#embed "../Console/Site/assets/texts/work.mjs"
    , 0}},
};

const struct ConsoleSiteFile *consoleSiteFile(size_t place) {
    return place < sizeof files / sizeof files[0] ? &files[place] : NULL;
}
