# One node of five has no space left. It strikes when leaders have been spread, so the node leads a group.
name: disk-full-of-5
hypothesis: >
  Its groups get other leaders and go on; when there is space again its replicas catch up.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on
  this machine are touched.
nodes: 5
groups: 5
duration: 45s
load:
  instancesPerSecond: {timer: 3, message: 3, parallel: 3, retries: 3}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 200ms
faults:
  - {fault: fill-disk, target: node 2, after: 15s, lasting: 10s}
expectations:
  recovery: {max: 3s}
  availability: 0.9
  finishAll: 90s
  alarms:
    - log: the disk is
short:
  duration: 30s
