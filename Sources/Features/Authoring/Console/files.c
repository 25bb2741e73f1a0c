// Embeds the files of this folder in the binary. A new file needs a row here.

#include "CAuthoringConsole.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "assets/css/editor.css", (const unsigned char[]){
#embed "assets/css/editor.css"
    , 0},
    "assets/css/file-editors.css", (const unsigned char[]){
#embed "assets/css/file-editors.css"
    , 0},
    "assets/css/modeler.css", (const unsigned char[]){
#embed "assets/css/modeler.css"
    , 0},
    "assets/decision-editor/cells.mjs", (const unsigned char[]){
#embed "assets/decision-editor/cells.mjs"
    , 0},
    "assets/decision-editor/document.mjs", (const unsigned char[]){
#embed "assets/decision-editor/document.mjs"
    , 0},
    "assets/decision-editor/view.mjs", (const unsigned char[]){
#embed "assets/decision-editor/view.mjs"
    , 0},
    "assets/editor/actions.mjs", (const unsigned char[]){
#embed "assets/editor/actions.mjs"
    , 0},
    "assets/editor/bundle.mjs", (const unsigned char[]){
#embed "assets/editor/bundle.mjs"
    , 0},
    "assets/editor/code.mjs", (const unsigned char[]){
#embed "assets/editor/code.mjs"
    , 0},
    "assets/editor/completion.mjs", (const unsigned char[]){
#embed "assets/editor/completion.mjs"
    , 0},
    "assets/editor/controls.mjs", (const unsigned char[]){
#embed "assets/editor/controls.mjs"
    , 0},
    "assets/editor/deployment.mjs", (const unsigned char[]){
#embed "assets/editor/deployment.mjs"
    , 0},
    "assets/editor/draft.mjs", (const unsigned char[]){
#embed "assets/editor/draft.mjs"
    , 0},
    "assets/editor/dry-run.mjs", (const unsigned char[]){
#embed "assets/editor/dry-run.mjs"
    , 0},
    "assets/editor/feedback.mjs", (const unsigned char[]){
#embed "assets/editor/feedback.mjs"
    , 0},
    "assets/editor/file-list.mjs", (const unsigned char[]){
#embed "assets/editor/file-list.mjs"
    , 0},
    "assets/editor/files.mjs", (const unsigned char[]){
#embed "assets/editor/files.mjs"
    , 0},
    "assets/editor/formats.mjs", (const unsigned char[]){
#embed "assets/editor/formats.mjs"
    , 0},
    "assets/editor/history.mjs", (const unsigned char[]){
#embed "assets/editor/history.mjs"
    , 0},
    "assets/editor/links.mjs", (const unsigned char[]){
#embed "assets/editor/links.mjs"
    , 0},
    "assets/editor/origin.mjs", (const unsigned char[]){
#embed "assets/editor/origin.mjs"
    , 0},
    "assets/editor/rehearsal.mjs", (const unsigned char[]){
#embed "assets/editor/rehearsal.mjs"
    , 0},
    "assets/editor/shelf.mjs", (const unsigned char[]){
#embed "assets/editor/shelf.mjs"
    , 0},
    "assets/editor/start.mjs", (const unsigned char[]){
#embed "assets/editor/start.mjs"
    , 0},
    "assets/editor/upload.mjs", (const unsigned char[]){
#embed "assets/editor/upload.mjs"
    , 0},
    "assets/editor/versions.mjs", (const unsigned char[]){
#embed "assets/editor/versions.mjs"
    , 0},
    "assets/editor/yaml.mjs", (const unsigned char[]){
#embed "assets/editor/yaml.mjs"
    , 0},
    "assets/form-editor/schema.mjs", (const unsigned char[]){
#embed "assets/form-editor/schema.mjs"
    , 0},
    "assets/form-editor/view.mjs", (const unsigned char[]){
#embed "assets/form-editor/view.mjs"
    , 0},
    "assets/menu/authoring.mjs", (const unsigned char[]){
#embed "assets/menu/authoring.mjs"
    , 0},
    "assets/modeler/arranging.mjs", (const unsigned char[]){
#embed "assets/modeler/arranging.mjs"
    , 0},
    "assets/modeler/building.mjs", (const unsigned char[]){
#embed "assets/modeler/building.mjs"
    , 0},
    "assets/modeler/canvas.mjs", (const unsigned char[]){
#embed "assets/modeler/canvas.mjs"
    , 0},
    "assets/modeler/clipboard.mjs", (const unsigned char[]){
#embed "assets/modeler/clipboard.mjs"
    , 0},
    "assets/modeler/document.mjs", (const unsigned char[]){
#embed "assets/modeler/document.mjs"
    , 0},
    "assets/modeler/exclusions.mjs", (const unsigned char[]){
#embed "assets/modeler/exclusions.mjs"
    , 0},
    "assets/modeler/extensions.mjs", (const unsigned char[]){
#embed "assets/modeler/extensions.mjs"
    , 0},
    "assets/modeler/geometry.mjs", (const unsigned char[]){
#embed "assets/modeler/geometry.mjs"
    , 0},
    "assets/modeler/kinds.mjs", (const unsigned char[]){
#embed "assets/modeler/kinds.mjs"
    , 0},
    "assets/modeler/panel.mjs", (const unsigned char[]){
#embed "assets/modeler/panel.mjs"
    , 0},
    "assets/modeler/properties.mjs", (const unsigned char[]){
#embed "assets/modeler/properties.mjs"
    , 0},
    "assets/modeler/removing.mjs", (const unsigned char[]){
#embed "assets/modeler/removing.mjs"
    , 0},
    "assets/modeler/session.mjs", (const unsigned char[]){
#embed "assets/modeler/session.mjs"
    , 0},
    "assets/modeler/settings.mjs", (const unsigned char[]){
#embed "assets/modeler/settings.mjs"
    , 0},
    "assets/modeler/tree.mjs", (const unsigned char[]){
#embed "assets/modeler/tree.mjs"
    , 0},
    "assets/modeler/view.mjs", (const unsigned char[]){
#embed "assets/modeler/view.mjs"
    , 0},
    "assets/pages/decisions.mjs", (const unsigned char[]){
#embed "assets/pages/decisions.mjs"
    , 0},
    "assets/pages/editor.mjs", (const unsigned char[]){
#embed "assets/pages/editor.mjs"
    , 0},
    "assets/pages/forms.mjs", (const unsigned char[]){
#embed "assets/pages/forms.mjs"
    , 0},
    "assets/panels/editor.mjs", (const unsigned char[]){
#embed "assets/panels/editor.mjs"
    , 0},
    "assets/texts/authoring.mjs", (const unsigned char[]){
#embed "assets/texts/authoring.mjs"
    , 0},
    "assets/texts/drafts.mjs", (const unsigned char[]){
#embed "assets/texts/drafts.mjs"
    , 0},
    "assets/texts/dry-run.mjs", (const unsigned char[]){
#embed "assets/texts/dry-run.mjs"
    , 0},
    "assets/texts/file-editors.mjs", (const unsigned char[]){
#embed "assets/texts/file-editors.mjs"
    , 0},
    "assets/texts/rehearsal.mjs", (const unsigned char[]){
#embed "assets/texts/rehearsal.mjs"
    , 0},
    "assets/texts/modeler.mjs", (const unsigned char[]){
#embed "assets/texts/modeler.mjs"
    , 0},
    "assets/editor/names.mjs", (const unsigned char[]){
#embed "assets/editor/names.mjs"
    , 0},
    "assets/editor/notes.mjs", (const unsigned char[]){
#embed "assets/editor/notes.mjs"
    , 0},
    "assets/editor/offers.mjs", (const unsigned char[]){
#embed "assets/editor/offers.mjs"
    , 0},
    "assets/editor/expression.mjs", (const unsigned char[]){
#embed "assets/editor/expression.mjs"
    , 0},
    "assets/decision-editor/sheets.mjs", (const unsigned char[]){
#embed "assets/decision-editor/sheets.mjs"
    , 0},
    "assets/decision-editor/exchange.mjs", (const unsigned char[]){
#embed "assets/decision-editor/exchange.mjs"
    , 0},
    "assets/decision-editor/table.mjs", (const unsigned char[]){
#embed "assets/decision-editor/table.mjs"
    , 0},
    "assets/css/decision-table.css", (const unsigned char[]){
#embed "assets/css/decision-table.css"
    , 0},
    0,
};

const void *const *authoringConsoleFiles(void) { return files; }
