# Four nodes share three groups of instances, three replicas each. Two machines are gone for good: group 0 and some of
# the others have no majority, and neither survivor need have every group. The load has no messages, since `recover` may
# announce that some between groups are broken.
name: majority-recovered
hypothesis: >
  `recover` takes each group from its best survivor, and the new cluster lacks at most what it announced.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 4
groups: 3
sites:
  - {name: north, nodes: 2}
  - {name: south, nodes: 2}
duration: 45s
load:
  instancesPerSecond: {timer: 5, parallel: 5, retries: 5}
faults:
  - {fault: recover, target: site north, after: 6s, lasting: 0s}
expectations:
  detection: 15s
  recovery: {max: 5s}
  finishAll: 90s
short:
  duration: 8s
