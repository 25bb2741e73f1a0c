# A value on disk is not what was written: a bit that flipped, a tool that wrote into the wrong file. What more than half of
# the members have is right; who differs gets another member's state.
name: rotten-follower
hypothesis: >
  When a value of a follower's state is changed behind its back, it notices, gets a sound state, and nobody else is
  disturbed.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on
  this machine are touched.
nodes: 3
duration: 60s
load:
  instancesPerSecond: {timer: 10, message: 10, parallel: 10, retries: 10}
  clients: 6
  workersPerNode: 1
  registers: 4
faults:
  - fault: rot-state
    target: follower
    after: 5s
    lasting: 500ms
    times: 5
    every: 3s
expectations:
  recovery: {max: 2s}
  nothingLost: true
  nothingDoubled: true
  linearizable: true
  digestsEqual: true
  finishAll: 90s
  alarms:
    - metric: thalweg_state_damages_total
    - metric: thalweg_state_repairs_total
short:
  duration: 15s
  times: 1
