# How soon a crash is on record as an alarm. A leader's takes an election first.
name: detect-crash
hypothesis: >
  A killed node is reported within half a second.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 10s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
faults:
  - {fault: kill, target: leader, after: 2s, lasting: 0s, times: 10, every: 3s}
expectations:
  detection: 500ms
short:
  duration: 5s
  times: 1
