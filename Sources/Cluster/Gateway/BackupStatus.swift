package import Basics

/// The backups of one node.
package struct BackupStatus: Hashable, Sendable {
    /// A complete backup.
    package struct Backup: Hashable, Sendable {
        /// Its folder within `directory`.
        package var name: String
        /// Everything acknowledged before this time is in it.
        package var time: WallTime
        package var byteCount: Int64

        package init(name: String, time: WallTime, byteCount: Int64) {
            self.name = name
            self.time = time
            self.byteCount = byteCount
        }
    }

    /// Backups with work that the cluster lacks, which no operator has given up.
    package struct OtherHistory: Hashable, Sendable {
        /// The one that reaches furthest, within `directory`.
        package var backup: String
        package var until: WallTime

        package init(backup: String, until: WallTime) { (self.backup, self.until) = (backup, until) }
    }

    /// A trial restore that succeeded.
    package struct Verification: Hashable, Sendable {
        package var backup: String
        /// It had everything acknowledged before this time.
        package var until: WallTime
        /// When it ended.
        package var time: WallTime
        /// How long it took.
        package var milliseconds: Int64

        package init(backup: String, until: WallTime, time: WallTime, milliseconds: Int64) {
            (self.backup, self.until, self.time, self.milliseconds) = (backup, until, time, milliseconds)
        }
    }

    /// A folder, or `s3://BUCKET/PREFIX`.
    package var directory: String
    /// The key of new backups; nil if they are not encrypted.
    package var keyID: String?
    /// The time between scheduled backups; nil without a schedule.
    package var interval: Duration?
    /// Oldest first.
    package var backups: [Backup] = []
    /// The furthest first.
    package var otherHistories: [OtherHistory] = []
    /// Of this node's oldest backup of any history.
    package var oldestTime: WallTime?
    /// Whether the location has lost all backups of this node.
    package var areGone = false
    /// Everything acknowledged before this time is in the newest backup or its archived log.
    package var archivedUntil: WallTime?
    /// Attempts are numbered from 1 since the node started: the last one requested, started and finished.
    package var requested = 0
    package var started = 0
    package var finished = 0
    /// The progress of the current attempt.
    package var copiedBytes = 0
    /// The objects whose content the last backup of this process lacks, because only a lost site has it.
    package var omitted: [String] = []
    /// Why the last attempt failed; nil if it succeeded.
    package var failure: String?
    /// Why the log is not being archived; nil if it is.
    package var archiveFailure: String?
    /// By how much the archiving of the log is overdue; nil while none is expected.
    package var archiveDelay: Duration?
    /// The last one that succeeded.
    package var verification: Verification?
    /// Why the last trial restore failed; nil if it succeeded.
    package var verificationFailure: String?

    /// What `areGone` means, and what to do.
    package var goneText: String {
        "'\(directory)' no longer has this node's backups, so it takes none. Mount the storage. If they are lost for "
            + "good, run 'thalweg backup --anew' on this node"
    }

    package init(directory: String, interval: Duration?) {
        self.directory = directory
        self.interval = interval
    }
}
