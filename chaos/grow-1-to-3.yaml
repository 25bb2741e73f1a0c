# A server that was started without any option becomes a cluster of three. Then its first node is killed.
name: grow-1-to-3
hypothesis: >
  A single server becomes a cluster under load. Its process and its port stay, nothing is lost or doubled, and the new
  nodes go on without it.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 30s
load:
  instancesPerSecond: {timer: 10, message: 10, parallel: 10, retries: 10}
  registers: 4
faults:
  - {fault: grow, after: 3s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 60s
short:
  duration: 6s
