# A machine is gone for good, and no operator is awake. The cluster is told to wait 5 s instead of 5 minutes.
name: lose-node-of-5
hypothesis: >
  All groups go on, and get their third replica back on the remaining nodes by themselves.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 5
groups: 5
duration: 30s
load:
  instancesPerSecond: {timer: 3, mailbox: 4, parallel: 3, retries: 3}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 200ms
faults:
  - {fault: lose, target: node 2, after: 2s, lasting: 5s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 90s
short:
  duration: 8s
