# Whoever creates an instance and waits for its result gets the whole result, or the instance's key, also if
# the leader dies. Takes about a minute.
name: await-over-change
hypothesis: >
  While leaders are killed, every awaited result has the variables of its instance,
  or is a 504 with the instance's key; nothing is started twice.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on
  this machine are touched.
nodes: 3
duration: 45s
load:
  instancesPerSecond: {awaited: 30, timer: 5}
  clients: 36
  workersPerNode: 1
faults:
  - fault: kill
    target: leader
    after: 3s
    lasting: 500ms
    times: 15
    every: 1500ms
expectations:
  nothingLost: true
  nothingDoubled: true
  digestsEqual: true
  finishAll: 120s
short:
  duration: 20s
  times: 4
