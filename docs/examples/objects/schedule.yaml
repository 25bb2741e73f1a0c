schedules:
  receipts:
    processDefinitionId: receipt
    object: {collection: orders, prefix: new/}
    overlap: queue-all          # one at a time, in their order
