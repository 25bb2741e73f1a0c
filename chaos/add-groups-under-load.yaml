# A cluster that was founded with one group of instances gets three more.
name: add-groups-under-load
hypothesis: >
  New groups get all definitions and their share of new instances, and no repeated request is executed twice.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
groups: 1
duration: 30s
load:
  instancesPerSecond: {timer: 3, message: 3, parallel: 3, retries: 3}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 200ms
faults:
  - {fault: add-groups, total: 4, after: 2s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 90s
short:
  duration: 8s
