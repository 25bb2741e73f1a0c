process: receipt
start: {trigger: {collection: orders, name: new/1, version: 1}}
jobs:
  order: {result: {value: {total: 25}}}
  receipt: {}
expect:
  sent:
    receipt: {with.collection: receipts, with.name: new/1, with.text: Received 25.}
