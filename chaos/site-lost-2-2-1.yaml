# Five nodes at three sites. The site that leads is gone for good, and two new machines take its place.
name: site-lost-2-2-1
hypothesis: >
  The other sites serve on and report the site as lost; nothing is lost.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 5
sites:
  - {name: north, nodes: 2, electionPriority: 100}
  - {name: south, nodes: 2}
  - {name: third, nodes: 1, electionPriority: 0}
duration: 45s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 100ms
faults:
  - {fault: replace, target: site north, after: 5s, lasting: 2s}
expectations:
  detection: 2s
  recovery: {max: 2s}
  alarms:
    - metric: 'thalweg_alarm{kind="site-lost",source="site-north"}'
  finishAll: 90s
short:
  duration: 6s
  lasting: 0s
