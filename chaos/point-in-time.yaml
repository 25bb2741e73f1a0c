# Somebody makes a grave mistake in a cluster with 1 GB of variables, and the load goes on until it is noticed. Needs
# about 15 GB of disk space.
name: point-in-time
hypothesis: >
  `restore --until` brings back everything from before that moment, and nothing from after it.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 30s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
  ballastMegabytes: 1000
faults:
  - {fault: rewind, after: 3s, lasting: 10s}
expectations:
  recovery: {max: 5s}
  finishAll: 90s
short:
  duration: 6s
  lasting: 2s
  ballastMegabytes: 2
