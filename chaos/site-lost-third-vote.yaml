# Two sites and a small third vote. The site that leads is gone for good, and a new machine takes its place.
name: site-lost-third-vote
hypothesis: >
  The second site serves on with the third vote; nothing is lost.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
sites:
  - {name: north, electionPriority: 100}
  - {name: south}
  - {name: third, electionPriority: 0}
duration: 45s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 100ms
faults:
  - {fault: replace, target: site north, after: 25s, lasting: 2s}
expectations:
  detection: 2s
  recovery: {max: 2s}
  finishAll: 90s
short:
  duration: 6s
  lasting: 0s
