# A job whose activation is on its way when a node dies must not wait for the timeout of its worker, five minutes here.
name: work-over-kills
hypothesis: >
  Over 50 kills of the leader, `thalweg work` completes every job within two seconds of its creation.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on
  this machine are touched.
nodes: 3
duration: 60s
load:
  instancesPerSecond: {command: 20}
faults:
  - {fault: kill, target: leader, after: 3s, lasting: 500ms, times: 50, every: 2s}
expectations:
  jobDelay: 2s
short:
  duration: 12s
  times: 3
