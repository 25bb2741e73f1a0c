process: receipt
start: {trigger: {collection: orders, name: new/1, version: 1}}
jobs:
  order: {result: {value: {total: 25}}}
  receipt.step: {}              # the bundle itself has the id "receipt"
expect:
  sent:
    receipt.step: {with.collection: receipts, with.name: new/1, with.text: Received 25.}
