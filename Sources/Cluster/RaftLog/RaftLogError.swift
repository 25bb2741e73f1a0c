package import Basics
import System

/// Why the log refused a request or failed, with the group and index where known.
package struct RaftLogError: Error, Sendable, Hashable, CustomStringConvertible {
    package enum Code: Sendable, Hashable {
        /// There is no such group in this log.
        case unknownGroup
        /// The group already exists.
        case groupExists
        /// The caller's incarnation of the group differs from the log's.
        case wrongIncarnation
        /// A bug: no correct Raft core makes this write (a gap, a decreasing term, a second vote).
        case invalidWrite
        /// The write would overwrite committed entries.
        case belowCommitted
        /// The entry has been compacted.
        case compacted
        /// The entry is beyond the end of the log.
        case unavailable
        /// The data on disk is corrupt. The replica must not continue with it.
        case corrupted
        /// No space left. The write had no effect and may be retried.
        case diskFull
        /// The write queue is full. The write had no effect and may be retried.
        case overloaded
        /// The disk failed, now or earlier. What is durable is unknown, so the process must exit and restart.
        case failed
        /// The log was written by a newer release.
        case newerVersion
        /// The log belongs to another node or another data directory.
        case foreignIdentity
        /// Another process has the log open.
        case locked
        /// The log has been closed.
        case closed
    }

    package var code: Code
    package var group: GroupID?
    package var index: LogIndex?
    package var message: String

    package init(_ code: Code, group: GroupID? = nil, index: LogIndex? = nil, _ message: String) {
        self.code = code
        self.group = group
        self.index = index
        self.message = message
    }

    package var description: String {
        var place = ""
        if let group = self.group { place += "group \(group)" }
        if let index = self.index { place += place.isEmpty ? "index \(index)" : ", index \(index)" }
        return place.isEmpty ? self.message : "\(place): \(self.message)"
    }

    /// Maps a storage error to a log error.
    init(_ error: StorageError, group: GroupID? = nil, index: LogIndex? = nil) {
        let code: Code =
            switch error.kind {
            case .full: .diskFull
            case .held: .locked
            case .failed: .failed
            }
        self.init(code, group: group, index: index, error.description)
    }

    /// Maps any error to a log error.
    init(wrapping error: any Error, group: GroupID? = nil, index: LogIndex? = nil) {
        switch error {
        case let error as RaftLogError: self = error
        case let error as StorageError: self.init(error, group: group, index: index)
        default: self.init(.failed, group: group, index: index, "The log failed: \(error)")
        }
    }
}
