# What schedulers get wrong when their leader changes: fires are lost, or happen twice. The leader is killed just
# before a thousand schedules are due, at that moment, and while it is starting their runs.
name: scheduler-failover
hypothesis: >
  When the leader is killed around the second at which 1,000 schedules are due, each of them starts exactly one run
  for that instant, and 99 of 100 start within a second and the fail-over.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on this machine
  are touched.
nodes: 3
duration: 80s
load:
  instancesPerSecond: {timer: 2, message: 2, parallel: 2, retries: 2}
  clients: 4
  workersPerNode: 1
  registers: 2
faults:
  - fault: kill-at-fire  # 20 ms after the instant, 50 ms before it, on it, 200 ms after it
    target: leader
    after: 2s
    lasting: 3s
    times: 4
    limit: 2s            # start delay, p99
expectations:
  nothingLost: true
  nothingDoubled: true
  linearizable: true
  digestsEqual: true
  finishAll: 60s
short:
  duration: 10s
  times: 1
