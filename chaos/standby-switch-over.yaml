# Four groups at a main site of three nodes, and a standby site of three. The sites change places, again and again.
name: standby-switch-over
hypothesis: >
  A planned switch-over loses nothing, clients of both sites are served throughout, and reads stay linearizable.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 6
groups: 4
sites:
  - {name: north, nodes: 3}
  - {name: south, nodes: 3, standby: true}
duration: 60s
load:
  instancesPerSecond: {timer: 3, message: 3, parallel: 3, retries: 3}
  registers: 3
  registerClientsPerNode: 1
  registerPause: 200ms
faults:
  - {fault: switch-over, after: 4s, times: 6, every: 5s}
expectations:
  recovery: {max: 5s}
  finishAll: 90s
short:
  duration: 6s
  times: 2
