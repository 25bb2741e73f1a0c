# Two nodes join a cluster of three at nearly the same time.
name: grow-3-to-5
hypothesis: >
  Replicas move to new nodes under load until all have the same number, and nothing is lost or doubled.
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
  - {fault: join, target: node 4, after: 2s}
  - {fault: join, target: node 5, after: 3s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 90s
short:
  duration: 8s
