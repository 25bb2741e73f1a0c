# The main site is cut off from its standby site, but keeps running, and clients reach both. The standby site takes over.
# When the link returns, the old site rejoins as the standby, and a switch-over gives it its votes back.
name: standby-takeover
hypothesis: >
  The standby site takes over all four groups, and lacks at most what `take-over` announced. The old site is locked out,
  none of its later work comes back with it, and the way back loses nothing.
stop: >
  Ctrl-C restores the links, ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 6
groups: 4
sites:
  - {name: north, nodes: 3}
  - {name: south, nodes: 3, standby: true}
duration: 60s
load:
  instancesPerSecond: {timer: 3, message: 3, parallel: 3, retries: 3}
faults:
  - {fault: take-over, after: 4s, lasting: 10s, times: 2, every: 5s}
expectations:
  detection: 15s
  recovery: {max: 5s}
  alarms:
    - metric: 'thalweg_alarm{kind="quorum-lost"}'
  finishAll: 90s
short:
  duration: 6s
  times: 1
  lasting: 2s
