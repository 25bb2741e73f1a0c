# One site, three nodes. The leader's machine is gone for good, and a new one takes its place.
name: node-lost
hypothesis: >
  The others serve on and raise an alarm; `cluster replace` makes them three again, and nothing is lost.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 30s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 100ms
faults:
  - {fault: replace, target: leader, after: 4s, lasting: 2s}
expectations:
  detection: 500ms
  recovery: {max: 1s}
  finishAll: 90s
short:
  duration: 6s
  lasting: 0s
