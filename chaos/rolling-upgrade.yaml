# The nodes get a release with a higher feature level, one after the other. The first one goes back once.
# Each release leads the other for a while. Start from the previous release with
# --upgrade-from "$(scripts/build-release)"; without it, this build plays both releases.
name: rolling-upgrade
hypothesis: >
  Two releases work together under load. The feature level stays while one node runs the old release, and rises by
  itself after the last. From then on the old release refuses the data.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
duration: 30s
load:
  instancesPerSecond: {timer: 10, message: 10, parallel: 10, retries: 10}
  registers: 4
faults:
  - {fault: upgrade, after: 3s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 60s
short:
  duration: 6s
