# A frozen node keeps its connections open, so workers must notice by themselves. When it goes on, their old
# activations are still there, and must take no jobs.
name: work-over-silence
hypothesis: >
  When a node falls silent, `thalweg work` completes every job within ten seconds of its creation.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on
  this machine are touched.
nodes: 3
duration: 60s
load:
  instancesPerSecond: {command: 20}
faults:
  # Each node in turn, so that both leaders and followers are hit, with the workers that use them.
  - {fault: pause, target: node 1, after: 3s, lasting: 12s}
  - {fault: pause, target: node 2, after: 21s, lasting: 12s}
  - {fault: pause, target: node 3, after: 39s, lasting: 12s}
expectations:
  jobDelay: 10s
short:
  duration: 45s
  lasting: 6s
