# Four kinds of triggers. All of them start the process of ../one-task.bpmn.
schedules:
  orders:                       # then: thalweg schedules secret orders
    processDefinitionId: one-task
    webhook: {}
  shipping:
    processDefinitionId: one-task
    after: {schedule: orders, on: [completed]}
  customers:
    processDefinitionId: one-task
    message: {name: customer-changed}
    overlap: queue-all          # one at a time, in their order
  invoices:                     # needs thalweg serve --drop-folder FOLDER
    processDefinitionId: one-task
    file: {pattern: "*.csv", stableFor: PT10S}
