# A replica moves to and fro, then groups are added and drained in turn. Each time one party is killed at one step of the
# move; the report says for each step and party whether it was struck. Links are slow, so that short steps can be seen.
# The load goes on until all 27 kills are over, in the short form too. For runs by hand.
name: kill-during-moves
hypothesis: >
  A move of a replica or of slots ends though its source, its target or its leader is killed at any step. No instance or
  message is lost, doubled or stuck.
stop: >
  Ctrl-C undoes the fault, ends the nodes and removes their folders. Only the drill's own processes on
  this machine are touched.
nodes: 5
groups: 5
duration: 60s
serveOptions: ["--move-rate", "2"]
load:
  instancesPerSecond: {timer: 1, mailbox: 4, parallel: 1, retries: 1}
  registers: 2
  registerClientsPerNode: 1
  registerPause: 500ms
  ballastMegabytes: 20
faults:
  - {fault: kill-during-moves, target: all, after: 2s, lasting: 1s, delay: 20ms}
expectations:
  finishAll: 120s
short:
  lasting: 0s
