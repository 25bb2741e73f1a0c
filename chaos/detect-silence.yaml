# How soon a host that no longer answers is on record as an alarm. The detector grows more patient with a node whose
# heartbeats came late, for its next hundred heartbeats; hence the pause between strikes.
name: detect-silence
hypothesis: >
  A frozen node is reported within two seconds.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 10s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
faults:
  - {fault: pause, target: leader, after: 3s, lasting: 0s, times: 6, every: 25s}
expectations:
  detection: 2s
short:
  duration: 5s
  times: 1
