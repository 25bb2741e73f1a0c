import Basics
import ReplicaCore
import StateMachine
import System

/// Logs what a group's host and replica report, and counts damages and repairs.
struct GroupReports {
    /// How often the state was found damaged, and how often it was replaced.
    private(set) var damages: UInt64 = 0
    private(set) var repairs: UInt64 = 0
    private let group: GroupID
    private let logger: Logger

    init(group: GroupID, logger: Logger) { (self.group, self.logger) = (group, logger) }

    func note(_ report: HostReport) {
        switch report {
        case .paused(let milliseconds):
            logger.warning(
                "did not run for a while; the process was stopped or the disk hung",
                metadata: ["group": "\(group)", "milliseconds": "\(milliseconds)"]
            )
        case .logFull(let error):
            logger.critical("the disk is full; free some space", metadata: ["error": "\(error)"])
        case .logHasSpace: logger.notice("disk space is available again")
        }
    }

    mutating func note(_ report: ReplicaReport) {
        switch report {
        case .fault(let text): logger.error("executing a command failed", metadata: ["fault": "\(text)"])
        case .quarantined(let record):
            let text = "quarantined: it is not executed any more until an operator looks at it"
            logger.critical("\(text)", metadata: ["subject": "\(record.subject)", "reason": "\(record.reason)"])
        case .raftAlarm(let text): logger.critical("consensus alarm", metadata: ["alarm": "\(text)"])
        case .outOfSpace(let text):
            logger.critical("the disk is full; free some space", metadata: ["error": "\(text)"])
        case .stateDamaged(let reason):
            damages += 1
            logger.critical(
                "the state has diverged; it is not served until it is replaced from another member",
                metadata: ["group": "\(group)", "reason": "\(reason)"]
            )
        case .stateDoubted(let reason):
            logger.critical("the state is in doubt", metadata: ["group": "\(group)", "reason": "\(reason)"])
        case .entryVoided(let index):
            logger.critical(
                "an entry was left out that a majority could not apply: what it acknowledged is undone",
                metadata: ["group": "\(group)", "raft.index": "\(index)"]
            )
        case .stateRepaired(let index):
            repairs += 1
            logger.notice(
                "replaced the damaged state from another member",
                metadata: ["group": "\(group)", "raft.index": "\(index)"]
            )
        }
    }
}
