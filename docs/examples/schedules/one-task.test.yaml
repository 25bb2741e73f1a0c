name: the worker gets the variables of the schedule
process: one-task
start: {recipients: [sales@example.com]}
jobs: {work: {}}
expect:
  sent: {work: {recipients: [sales@example.com]}}
