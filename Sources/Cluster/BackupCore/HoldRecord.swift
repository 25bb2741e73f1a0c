package import Basics
package import Records

/// Whether a cluster may act on the world (`docs/internals/backups.md`). Its nodes pass this on, and keep the latest.
package struct HoldRecord: Hashable, Sendable {
    /// Of two causes with the same revision, the higher one counts.
    package enum Cause: UInt8, Sendable {
        /// The node does not know yet whether its cluster is held.
        case starting = 1
        /// It is not known yet whether the server that took the backup still runs.
        case restored = 2
        /// This restored or cloned cluster has seen its original running.
        case originalRuns = 3
        case trial = 4
        case takenOver = 5
        /// A restored copy has replaced this cluster.
        case retired = 6

        package var refusesCommands: Bool { self == .takenOver || self == .retired }
    }

    /// How a hold is reported to the alarm channels.
    package enum Announcement: Sendable {
        case silent, warning, critical
    }

    /// That of a new member. It yields to the record of any other node.
    package static let joining = HoldRecord(revision: -1, cause: .starting)

    private var revision: Int64 = 0
    /// Nil if nothing is held.
    package private(set) var cause: Cause?
    /// The id of the cluster that this one was restored from.
    package private(set) var originalID: String?
    /// When that was. Of two copies of one original, the later gives way.
    package private(set) var restoredAt: WallTime = 0
    /// Whether the hold has ended by itself, and no operator has lifted it since. It then returns with the original.
    package private(set) var isProvisional = false
    /// Takeovers and retirements up to this time have set the hold once, and do not set it again.
    private var knownEpoch: Int64 = 0

    /// Makes another node's record this one's, if it is the later.
    package mutating func merge(_ other: HoldRecord) {
        if rank < other.rank { self = other }
    }

    private var rank: (Int64, UInt8, Int) { (revision, cause?.rawValue ?? 0, isProvisional ? 0 : 1) }

    /// Whether the original's heartbeats decide on the hold.
    package var watchesOriginal: Bool { cause == nil ? isProvisional : cause == .restored }

    package mutating func note(_ verdict: OriginalWatch.Verdict) {
        guard watchesOriginal else { return }
        switch verdict {
        case .undecided: break
        case .running where cause == nil: change(to: .originalRuns)
        // In the same revision, so that it cannot undo a lift on another node.
        case .running: cause = .originalRuns
        case .gone:
            guard cause != nil else { return }
            isProvisional = true
            change(to: nil)
        }
    }

    /// Holds a cluster that runs beside another with its identity. It may have been working, and so pages somebody.
    package mutating func noteClone() {
        guard cause == nil else { return }
        isProvisional = true
        change(to: .originalRuns)
    }

    /// - Parameter epoch: that of the site that has taken over; nil if the news does not tell.
    package mutating func noteTakeover(epoch: Int64?) {
        guard cause != .takenOver, epoch ?? 1 > knownEpoch else { return }
        knownEpoch = epoch ?? 1
        change(to: .takenOver)
    }

    package mutating func noteRetirement(at time: WallTime) {
        guard time.rawValue > knownEpoch else { return }
        knownEpoch = time.rawValue
        change(to: .retired)
    }

    /// A trial must not stop production, nor must a copy that was replaced itself.
    package var mayRetireOriginal: Bool { originalID != nil && [nil, .restored, .originalRuns].contains(cause) }

    /// - Parameter isWatched: whether the node that reads the original's heartbeats is running.
    package func announcement(isWatched: Bool) -> Announcement {
        switch cause {
        // A new member may be joining a trial.
        case nil, .starting, .trial: .silent
        case .restored: isWatched ? .warning : .critical
        case .originalRuns: isProvisional ? .critical : .warning
        case .takenOver, .retired: .critical
        }
    }

    package mutating func lift(now: WallTime) {
        guard cause != nil || isProvisional else { return }
        isProvisional = false
        // An epoch is a time, so this also covers a takeover whose epoch is learnt later.
        if cause == .takenOver { knownEpoch = max(knownEpoch, now.rawValue) }
        change(to: nil)
    }

    private mutating func change(to cause: Cause?) {
        self.cause = cause
        revision += 1
    }
}

extension HoldRecord: BinaryCodable {
    /// That of a cluster that was never held.
    package static let lifted = HoldRecord()

    package init(restoredFrom clusterID: String, isTrial: Bool, at time: WallTime = 0) {
        self.init(revision: 1, cause: isTrial ? .trial : .restored, originalID: clusterID, restoredAt: time)
    }

    /// The original has just been seen without a majority, so the copy works until that returns.
    package init(recoveredFrom clusterID: String, at time: WallTime) {
        self.init(revision: 1, originalID: clusterID, restoredAt: time, isProvisional: true)
    }

    package func write(to writer: inout ByteWriter) {
        writer.write(revision)
        writer.write(cause) { $0.write($1.rawValue) }
        writer.write(originalID)
        writer.write(knownEpoch)
        writer.write(restoredAt.rawValue)
        writer.write(isProvisional)
    }

    package init(from reader: inout ByteReader) throws {
        revision = try reader.int64()
        cause = try reader.optional { try $0.enumeration(Cause.self) }
        originalID = try reader.optionalString()
        knownEpoch = try reader.int64()
        restoredAt = WallTime(try reader.int64())
        isProvisional = try reader.bool()
    }
}
