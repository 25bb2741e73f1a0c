# Two operators each remove a node at the same time.
name: shrink-5-to-3
hypothesis: >
  The replicas of both nodes move to the other three first, and nothing is lost or doubled.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 5
groups: 5
duration: 30s
load:
  instancesPerSecond: {timer: 3, mailbox: 4, parallel: 3, retries: 3}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 80ms
faults:
  - {fault: retire, target: node 4, after: 2s}
  - {fault: retire, target: node 5, after: 2s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 90s
short:
  duration: 4s
