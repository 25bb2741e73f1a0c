package import Basics

/// Everything that a node measures for its `HealthMonitor`.
package struct NodeFacts: Sendable {
    package struct Member: Hashable, Sendable {
        package var node: NodeID
        package var isVoter: Bool
        package var site: String?

        package init(node: NodeID, isVoter: Bool, site: String? = nil) {
            self.node = node
            self.isVoter = isVoter
            self.site = site
        }
    }

    /// What the transport knows of another node.
    package struct Link: Hashable, Sendable {
        /// Any change is a sign of life, so a heartbeat that waits behind other traffic does no harm.
        package var receivedBytes: UInt64 = 0
        package var isRefused = false
        package var hasSaidGoodbye = false
        package var roundTripMicroseconds: Int64?
        package var clockOffsetMilliseconds: Int64?

        package init() {}
    }

    /// The engine's backlog.
    package struct Backlog: Hashable, Sendable {
        package var openIncidents: Int64 = 0
        package var dueTimers: Int64 = 0
        /// By how much the earliest timer is late.
        package var timerDelaySeconds: Int64 = 0
        /// By how much the earliest schedule is late.
        package var scheduleDelaySeconds: Int64 = 0
        package var brokenSchedules: Int64 = 0
        /// Runs in the last hour that were missed, could not be started, or ended as failed.
        package var lostRuns: Int64 = 0
        package var failedRuns: [FailedRuns] = []
        package var lapses: [ScheduleLapse] = []
        /// By job type.
        package var jobs: [String: JobQueue] = [:]
        /// What other features on this node have found.
        package var reported: [Finding] = []

        package init() {}
    }

    /// The runs of one schedule that wait at an incident, and that no completed run has followed.
    package struct FailedRuns: Hashable, Sendable {
        package let schedule: String
        package let tenant: String?
        package let count: Int64
        package let latestInstance: Int64

        /// - Parameter tenant: nil for the default tenant.
        package init(schedule: String, tenant: String?, count: Int64, latestInstance: Int64) {
            (self.schedule, self.tenant, self.count, self.latestInstance) = (schedule, tenant, count, latestInstance)
        }
    }

    /// The jobs of one type that wait for a worker.
    package struct JobQueue: Hashable, Sendable {
        package var waiting: Int64 = 0
        package var oldestSeconds: Int64 = 0
        /// Whether some worker holds a job of this type.
        package var isWorkedOn = false

        package init() {}
    }

    /// This node included, by id; empty for a node that has yet to join.
    package var members: [Member] = []
    /// The members of every group, whether or not this node has a replica of it.
    package var groups: [GroupID: [Member]] = [:]
    package var links: [NodeID: Link] = [:]
    /// The nodes whose absence a drill has announced.
    package var drilledNodes: Set<NodeID> = []
    /// The one that is running.
    package var chore: Chore?
    package var replicas: [ReplicaProgress] = []
    package var version = ""
    package var supportedLevel: UInt64 = 1
    /// For each group that is writing to the log, a number that differs from write to write.
    package var openWrites: [GroupID: UInt64] = [:]
    /// The same for the write that tests the disk of a node with nothing to log.
    package var openProbe: UInt64?
    package var disk: (available: UInt64, total: UInt64)?
    package var isRefusingCommands = false
    package var isReplicationPaused = false
    /// Which of its folders for backups, the lake and dropped files hang or are missing.
    package var shareTrouble: String?
    package var memory: (resident: UInt64, limit: UInt64)?
    /// Of the node's certificate or the authority's, whichever expires first.
    package var certificateSecondsLeft: Int64?
    /// Of the chain that clients are served with.
    package var clientCertificateSecondsLeft: Int64?
    /// Why its state differs from the others' or cannot advance.
    package var stateTrouble: String?
    /// Why it has withdrawn from a leader that lacks what it has committed.
    package var oldCopy: String?
    package var fileDamage: String?
    /// Why its groups' time stands still.
    package var timeTrouble: String?
    /// A step of its machine's clock that the others do not share.
    package var strayClock: String?
    /// A leap of all clocks, or a long gap before its start.
    package var clockJump: (text: String, isLeap: Bool)?
    /// Of the newest backup that this node knows; nil where none is expected.
    package var backupAgeSeconds: Int64?
    package var backupLocation = ""
    /// Why no backup can be written there.
    package var backupFailure: String?
    /// By how much the archiving of the log is overdue; nil where none is expected.
    package var archiveDelaySeconds: Int64?
    package var archiveFailure: String?
    /// What to do about backups that are gone, and about those of another history.
    package var goneBackups: String?
    package var otherHistory: String?
    /// Why the last trial restore of its backup failed.
    package var backupTrouble: String?
    /// Whether the node must send no notifications, except about a hold that is announced.
    package var isHeld = false
    package var isHoldAnnounced = false
    package var isHoldUrgent = false
    /// Why it is held, unless it is only finding out whether it may act.
    package var holdReason: String?
    package var holdSaveFailure: String?
    /// Of the groups that this node leads; nil until it has been counted.
    package var backlog: Backlog?

    package init() {}
}
