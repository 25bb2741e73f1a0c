# Five nodes become seven, with three replicas of each group. Then a machine is gone for good, and a new one takes its
# place. For runs by hand.
name: lose-node-of-7
hypothesis: >
  All groups go on. After `cluster replace` there are seven members again, each group has three replicas, and they are
  spread evenly. No instance or message is lost, doubled or stuck.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 7
groups: 7
duration: 120s
load:
  instancesPerSecond: {timer: 3, mailbox: 4, parallel: 3, retries: 3}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 200ms
faults:
  - {fault: join, target: node 6, after: 2s}
  - {fault: join, target: node 7, after: 3s}
  - {fault: replace, target: node 2, after: 90s, lasting: 5s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 90s
short:
  duration: 95s
  lasting: 0s
