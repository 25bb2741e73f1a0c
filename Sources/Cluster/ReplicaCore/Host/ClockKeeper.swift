package import Basics

/// Decides which date a node goes by, and whether anything may be deleted by it (`docs/internals/raft.md`).
///
/// The *date* is the node's steady clock plus a correction. A *step* is the distance from the date to the machine's
/// clock. Durations are in milliseconds.
package struct ClockKeeper: Sendable {
    /// What a connected member has said about its clocks.
    package struct Peer: Hashable, Sendable {
        /// How far its date is ahead of this node's steady clock.
        package var offset: Int64
        package var step: Int64 = 0
        package var isConfirmed = false
        package var hasGap = false
        package var isVoter = true

        package init(offset: Int64) { self.offset = offset }
    }

    package struct Readings: Sendable {
        package var steady: WallTime
        package var machine: WallTime
        package var peers: [Peer] = []
        /// All voters, connected or not. A single server is its only one.
        package var voterCount = 1
        package var isVoter = true

        package init(steady: WallTime, machine: WallTime) {
            self.steady = steady
            self.machine = machine
        }
    }

    /// What a node remembers across restarts.
    package struct Record: Hashable, Sendable {
        /// The latest date by which it could delete; nil for a new node.
        package var trusted: WallTime?
        /// How long it has run since a gap, and the date at which that was last counted.
        package var waited: Int64 = 0
        package var counted: WallTime = 0

        package init(trusted: WallTime?) { self.trusted = trusted }
    }

    package enum Finding: Hashable, Sendable {
        /// No majority has this machine's time, so its step is not followed.
        case strayMachine(step: Int64)
        /// The majority's machines have stepped so far forward that an operator has to confirm it.
        case leap(step: Int64)
        /// The date is long after the last trusted one.
        case gap(length: Int64, waitLeft: Int64)
    }

    /// Dates this close confirm each other.
    package static let tolerance: Int64 = 60_000
    private static let longestFreeStep: Int64 = 3_600_000
    private static let longestFreeGap: Int64 = 86_400_000
    private static let gapWait: Int64 = 86_400_000
    /// Smaller steps are errors of measurement.
    private static let smallestStep: Int64 = 50
    /// Members hear of each other's steps within this time.
    private static let settlingTime: Int64 = 3_000

    package private(set) var standing = ClockStanding(mayExpire: false)
    package private(set) var record: Record
    /// Whether a majority of the voters has had this date, and none has contradicted it since.
    package private(set) var isConfirmed = false
    private var readings: Readings
    private var stepSince: WallTime?

    package init(_ record: Record, now: WallTime) {
        self.record = record
        readings = Readings(steady: now, machine: now)
    }

    package var date: WallTime { readings.steady + standing.correction }
    package var step: Int64 { readings.machine - date }

    /// Whether the machine's clock has jumped forward, as it does after a machine has resumed from an image.
    package func hasLeapt(since earlier: ClockKeeper) -> Bool {
        step + standing.correction - earlier.step - earlier.standing.correction > 60_000
    }
    package var hasGap: Bool { sinceTrusted > Self.longestFreeGap }

    /// How far each peer's date is ahead of this node's, for `LeaderEligibility`.
    package var offsets: [Int64] { readings.peers.map(offset) }

    /// How far the cluster's date is ahead of this node's, as far as it knows.
    package var error: Int64 { isConfirmed ? 0 : readings.peers.first(where: \.isConfirmed).map(offset) ?? 0 }

    /// Whether this node must not lead, when the clocks disagree and no majority confirms one. Of two unconfirmed
    /// clocks the earlier one leads, because group time that was pushed ahead cannot be taken back.
    package var yields: Bool {
        !isConfirmed
            && readings.peers.contains {
                !agrees($0) && ($0.isConfirmed || readings.peers.count == 1 && offset(of: $0) < 0)
            }
    }

    package var finding: Finding? {
        let hasSettled = stepSince.map { readings.steady - $0 >= Self.settlingTime } ?? false
        if hasSettled, isMachineInMajority { return .leap(step: step) }
        if hasGap, isConfirmed { return .gap(length: sinceTrusted, waitLeft: Self.gapWait - record.waited) }
        return hasSettled ? .strayMachine(step: step) : nil
    }

    package mutating func take(_ new: Readings) {
        let elapsed = max(0, new.steady - readings.steady)
        readings = new
        if mayFollow { follow() }
        stepSince = abs(step) > LeaderEligibility.clockLimit ? stepSince ?? new.steady : nil
        if isMajority(withOwn: true, agrees) {
            isConfirmed = true
        } else if isMajority(withOwn: false, { !agrees($0) }) {
            isConfirmed = false
        }
        if isConfirmed, hasGap { wait(elapsed) }
        // A node that was away has no gap to wait for if the others have run meanwhile.
        let isTrusted = isMajority(withOwn: !hasGap) { agrees($0) && !$0.hasGap }
        standing.mayExpire = isConfirmed && (isTrusted || standing.mayExpire && !hasGap)
        if standing.mayExpire { trust() }
    }

    /// An operator says that the machine's clock is right: follows a leap, and ends the wait after a gap.
    ///
    /// - Returns: false, without a change, unless the majority's machines have the same time.
    package mutating func confirm() -> Bool {
        guard isMachineInMajority else { return false }
        if abs(step) >= Self.smallestStep { follow() }
        stepSince = nil
        trust()
        return true
    }

    // MARK: Steps

    private var mayFollow: Bool {
        guard abs(step) >= Self.smallestStep, isMachineInMajority else { return false }
        // The way back from a clock that was set back is no leap.
        guard readings.machine - max(date, record.trusted ?? date) > Self.longestFreeStep else { return true }
        // Joining those who already go by that date moves nobody else's.
        return isMajority(withOwn: !isConfirmed) { isMachineTime($0.offset) }
    }

    private var isMachineInMajority: Bool { isMajority(withOwn: true) { isMachineTime($0.offset + $0.step) } }

    /// A confirmed date is only given up for a time that is good enough to lead with.
    private func isMachineTime(_ offset: Int64) -> Bool {
        abs(readings.steady + offset - readings.machine)
            <= (isConfirmed ? LeaderEligibility.clockLimit : Self.tolerance)
    }

    private mutating func follow() {
        if abs(step) > Self.tolerance {
            isConfirmed = false
            standing.mayExpire = false
        }
        standing.correction += step
    }

    // MARK: Peers

    /// A peer that is about to follow its machine counts with whichever of its two times is nearer, so that a step on
    /// all machines does not bar the first node that follows it.
    private func offset(of peer: Peer) -> Int64 {
        let present = peer.offset - standing.correction
        let coming = present + peer.step
        return peer.step <= Self.longestFreeStep && abs(coming) < abs(present) ? coming : present
    }

    private func agrees(_ peer: Peer) -> Bool { abs(offset(of: peer)) <= Self.tolerance }

    private func isMajority(withOwn: Bool, _ counts: (Peer) -> Bool) -> Bool {
        let count = readings.peers.count { $0.isVoter && counts($0) } + (withOwn && readings.isVoter ? 1 : 0)
        return 2 * count > readings.voterCount
    }

    // MARK: Gaps

    private var sinceTrusted: Int64 { record.trusted.map { date - $0 } ?? 0 }

    private mutating func wait(_ elapsed: Int64) {
        // Another gap starts the wait again.
        record.waited = abs(date - record.counted) > Self.longestFreeGap ? 0 : record.waited + elapsed
        record.counted = date
        if record.waited >= Self.gapWait { trust() }
    }

    private mutating func trust() { record = Record(trusted: max(date, record.trusted ?? date)) }
}

/// What a replica needs to know of its node's date.
package struct ClockStanding: Hashable, Sendable {
    /// Milliseconds from the node's steady clock to its date.
    package var correction: Int64
    /// Whether anything may be deleted because of its age.
    package var mayExpire: Bool

    package init(correction: Int64 = 0, mayExpire: Bool = true) {
        self.correction = correction
        self.mayExpire = mayExpire
    }

    /// The group time that a leader proposes at a moment of its steady clock.
    func groupTime(at time: WallTime) -> GroupTime { GroupTime(by: time).later(by: correction) }

    /// The moment of the steady clock at which a leader reaches a group time.
    func moment(reaching time: GroupTime) -> WallTime { WallTime(reaching: max(time, 0).later(by: -correction)) }
}
