# A cluster that was founded with one group of instances gets three more. While slots move to them, the leader of the
# group that gives them away is killed. Once they are balanced, the last group is drained and retires.
name: add-groups-under-load
hypothesis: >
  New groups get all definitions and their share of slots and new instances, and a drained one gives its slots back. No
  instance or message is lost, doubled or stuck, and no repeated request is executed twice.
stop: >
  Ctrl-C ends the nodes and removes their folders. Only the drill's own processes on this machine are touched.
nodes: 3
groups: 1
duration: 30s
load:
  instancesPerSecond: {timer: 3, mailbox: 4, parallel: 3, retries: 3}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 80ms
faults:
  - {fault: add-groups, total: 4, after: 2s, lasting: 1s}
expectations:
  recovery: {max: 2s}
  availability: 0.9
  finishAll: 90s
short:
  duration: 4s
  lasting: 0s
