# A value on disk is not what was written: a bit that flipped, a tool that wrote into the wrong file. What more than half of
# the members have is right; who differs gets another member's state.
name: rotten-leader
hypothesis: >
  When a value of the leader's state is changed behind its back, it notices before it acts on the value, another
  member leads, and the old leader gets a sound state; nobody waits for longer than two seconds.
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
    target: leader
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
