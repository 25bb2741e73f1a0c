# Long maintenance: a node gives up all its replicas and deletes their files, and later gets its share again.
name: drain-node
hypothesis: >
  A node can be emptied and filled again under load, and takes requests all the while.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 4
groups: 4
duration: 30s
load:
  instancesPerSecond: {timer: 3, mailbox: 4, parallel: 3, retries: 3}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 80ms
faults:
  - {fault: drain, target: node 2, after: 2s, lasting: 1s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 90s
short:
  duration: 4s
  lasting: 0s
