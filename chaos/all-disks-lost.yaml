# Every machine is gone; the backup of node 1 is left, with the log that it archived every second. No node can raise
# an alarm, so the drill is the dead man's switch, and waits for three pings to stay away.
name: all-disks-lost
hypothesis: >
  `restore` makes a new cluster that has everything up to the time it names, and issues no key twice.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 30s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
faults:
  - {fault: restore, after: 4s, lasting: 0s}
expectations:
  detection: 5s
  recovery: {max: 5s}
  finishAll: 90s
short:
  duration: 6s
