# Three voters at the main site, two learners at a standby site. The main site is gone for good, and an operator
# promotes the standby site with `thalweg recover`.
name: main-site-lost
hypothesis: >
  The standby site raises the alarm without a quorum, takes over, and lacks at most what `recover` announced.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 5
sites:
  - {name: main, nodes: 3}
  - {name: standby, nodes: 2, standby: true}
duration: 45s
load:
  instancesPerSecond: {timer: 5, message: 5, parallel: 5, retries: 5}
faults:
  - {fault: recover, target: site main, after: 4s, lasting: 0s}
expectations:
  detection: 15s
  recovery: {max: 5s}
  alarms:
    - metric: 'thalweg_alarm{kind="site-lost",source="site-main"}'
  finishAll: 90s
short:
  duration: 6s
