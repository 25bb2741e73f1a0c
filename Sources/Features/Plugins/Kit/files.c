#include "CPluginKit.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const void *const files[] = {
    "accounting/accounting.py", (const unsigned char[]){
#embed "accounting/accounting.py"
    , 0},
    "accounting/datev_columns.py", (const unsigned char[]){
#embed "accounting/datev_columns.py"
    , 0},
    "accounting/datev_format.py", (const unsigned char[]){
#embed "accounting/datev_format.py"
    , 0},
    "accounting/plugin.json", (const unsigned char[]){
#embed "accounting/plugin.json"
    , 0},
    "einvoice/einvoice.py", (const unsigned char[]){
#embed "einvoice/einvoice.py"
    , 0},
    "einvoice/invoice_codes.py", (const unsigned char[]){
#embed "einvoice/invoice_codes.py"
    , 0},
    "einvoice/invoice_draft.py", (const unsigned char[]){
#embed "einvoice/invoice_draft.py"
    , 0},
    "einvoice/invoice_files.py", (const unsigned char[]){
#embed "einvoice/invoice_files.py"
    , 0},
    "einvoice/invoice_issuing.py", (const unsigned char[]){
#embed "einvoice/invoice_issuing.py"
    , 0},
    "einvoice/invoice_reader.py", (const unsigned char[]){
#embed "einvoice/invoice_reader.py"
    , 0},
    "einvoice/invoice_rules.py", (const unsigned char[]){
#embed "einvoice/invoice_rules.py"
    , 0},
    "einvoice/invoice_shape.py", (const unsigned char[]){
#embed "einvoice/invoice_shape.py"
    , 0},
    "einvoice/invoice_sums.py", (const unsigned char[]){
#embed "einvoice/invoice_sums.py"
    , 0},
    "einvoice/invoice_writer.py", (const unsigned char[]){
#embed "einvoice/invoice_writer.py"
    , 0},
    "einvoice/plugin.json", (const unsigned char[]){
#embed "einvoice/plugin.json"
    , 0},
    "erp/erp.py", (const unsigned char[]){
#embed "erp/erp.py"
    , 0},
    "erp/odata_batch.py", (const unsigned char[]){
#embed "erp/odata_batch.py"
    , 0},
    "erp/odata_service.py", (const unsigned char[]){
#embed "erp/odata_service.py"
    , 0},
    "erp/plugin.json", (const unsigned char[]){
#embed "erp/plugin.json"
    , 0},
    "kafka/kafka_client.py", (const unsigned char[]){
#embed "kafka/kafka_client.py"
    , 0},
    "kafka/kafka_plugin.py", (const unsigned char[]){
#embed "kafka/kafka_plugin.py"
    , 0},
    "kafka/kafka_reader.py", (const unsigned char[]){
#embed "kafka/kafka_reader.py"
    , 0},
    "kafka/plugin.json", (const unsigned char[]){
#embed "kafka/plugin.json"
    , 0},
    "messaging/broker_access.py", (const unsigned char[]){
#embed "messaging/broker_access.py"
    , 0},
    "messaging/broker_messages.py", (const unsigned char[]){
#embed "messaging/broker_messages.py"
    , 0},
    "mqtt/mqtt_client.py", (const unsigned char[]){
#embed "mqtt/mqtt_client.py"
    , 0},
    "mqtt/mqtt_plugin.py", (const unsigned char[]){
#embed "mqtt/mqtt_plugin.py"
    , 0},
    "mqtt/plugin.json", (const unsigned char[]){
#embed "mqtt/plugin.json"
    , 0},
    "rabbitmq/plugin.json", (const unsigned char[]){
#embed "rabbitmq/plugin.json"
    , 0},
    "rabbitmq/rabbitmq_client.py", (const unsigned char[]){
#embed "rabbitmq/rabbitmq_client.py"
    , 0},
    "rabbitmq/rabbitmq_plugin.py", (const unsigned char[]){
#embed "rabbitmq/rabbitmq_plugin.py"
    , 0},
    "sdk/thalweg_plugin.py", (const unsigned char[]){
#embed "sdk/thalweg_plugin.py"
    , 0},
    "sdk/thalweg_web.py", (const unsigned char[]){
#embed "sdk/thalweg_web.py"
    , 0},
    "shop/plugin.json", (const unsigned char[]){
#embed "shop/plugin.json"
    , 0},
    "shop/shop.py", (const unsigned char[]){
#embed "shop/shop.py"
    , 0},
    "shop/woocommerce.py", (const unsigned char[]){
#embed "shop/woocommerce.py"
    , 0},
    "template/pages/main.html", (const unsigned char[]){
#embed "template/pages/main.html"
    , 0},
    "template/pages/main.js", (const unsigned char[]){
#embed "template/pages/main.js"
    , 0},
    "template/plugin.json", (const unsigned char[]){
#embed "template/plugin.json"
    , 0},
    "template/plugin.py", (const unsigned char[]){
#embed "template/plugin.py"
    , 0},
    "template/tests.json", (const unsigned char[]){
#embed "template/tests.json"
    , 0},
    0,
};

static const unsigned char frame[] = {
#embed "frame/frame.js"
    , 0};

const void *const *pluginKitFiles(void) { return files; }

const unsigned char *pluginFrameScript(void) { return frame; }
