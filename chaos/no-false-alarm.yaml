# Ten minutes in which other programs want all processors, and for one second in three every write and sync of every
# node takes 200 ms. This slows down everything else on the machine.
name: no-false-alarm
hypothesis: >
  Nodes that are merely slow are not reported as down.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 10m
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
faults:
  - {fault: busy, after: 0s, lasting: 10m}
  - {fault: slow-disk, target: all, after: 1s, delay: 200ms, lasting: 1s, times: 160, every: 2s}
expectations:
  noAlarms: [node-down, site-lost, quorum-lost]
  finishAll: 120s
short:
  duration: 10s
  times: 2
  lasting: 10s
