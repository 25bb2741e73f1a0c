# Whoever creates an instance and waits for its result gets the whole result, or the instance's key, also if
# the node that was asked is restarted and its leadership handed over. Takes about half a minute.
name: await-over-restart
hypothesis: >
  While all nodes are restarted one after the other, every awaited result has the variables of its instance,
  or is a 504 with the instance's key; nothing is started twice.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on
  this machine are touched.
nodes: 3
duration: 25s
load:
  instancesPerSecond: {awaited: 30, timer: 5}
  clients: 36
  workersPerNode: 1
faults:
  - fault: rolling-restart
    target: all
    after: 3s
    times: 2
    every: 3s
expectations:
  nothingLost: true
  nothingDoubled: true
  digestsEqual: true
  finishAll: 120s
short:
  duration: 20s
  times: 1
