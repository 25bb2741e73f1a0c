import Alarms
import Basics
import Gateway

/// The figures of the last six hours, as one node has seen them. Those of a member outlast its failure. Pure.
struct FigureHistory: Sendable {
    static let slotSeconds = 5
    static let capacity = 6 * 3_600 / slotSeconds

    struct Member: Sendable {
        /// In milliseconds since 1970.
        var lastContact: Int64?
        var version: String?
        var host: String?
        var resources: NodeResources?
        var commands = FigureRing(capacity: FigureHistory.capacity)
        var lag = FigureRing(capacity: FigureHistory.capacity)
        var memory = FigureRing(capacity: FigureHistory.capacity)
        var disk = FigureRing(capacity: FigureHistory.capacity)
        /// By group: its count of commands at the last sample.
        var counted: [GroupID: UInt64] = [:]
    }

    var members: [NodeID: Member] = [:]
    private(set) var commands = FigureRing(capacity: FigureHistory.capacity)
    private(set) var responseTime = FigureRing(capacity: FigureHistory.capacity)
    private(set) var incidents = FigureRing(capacity: FigureHistory.capacity)
    /// Of the last sample.
    private(set) var slot = -1
    private var seconds = 0.0

    static func slot(at seconds: Double) -> Int { Int(seconds) / slotSeconds }

    mutating func noteContacts(_ picture: ClusterHealth, at date: Int64) {
        members = members.filter { picture[$0.key] != nil }
        for entry in picture.nodes {
            guard let heartbeat = entry.heartbeat else { continue }
            members[entry.node, default: Member()].lastContact = date
            members[entry.node]?.version = heartbeat.version
        }
    }

    /// - Parameter now: seconds since the history began.
    mutating func sample(_ picture: ClusterHealth, _ resources: [NodeID: NodeResources], time: Double?, at now: Double)
    {
        let elapsed = now - seconds
        let commits = picture.commitIndexes
        seconds = now
        slot = Self.slot(at: now)
        var total: Double?
        for entry in picture.nodes {
            guard var member = members.removeValue(forKey: entry.node) else { continue }
            let before = exchange(&member.counted, with: [:])
            var rate: Double?
            var lag: Double?
            for replica in entry.heartbeat?.replicas ?? [] {
                member.counted[replica.group] = replica.commands
                let newest = commits[replica.group] ?? .zero
                lag = max(lag ?? 0, Double(newest.rawValue) - Double(replica.appliedIndex.rawValue))
                // A count that went back belongs to a process that has started again.
                guard let earlier = before[replica.group], earlier <= replica.commands else { continue }
                rate = (rate ?? 0) + (replica.isLeader ? Double(replica.commands - earlier) / elapsed : 0)
            }
            if let rate { total = (total ?? 0) + rate }
            let measured = resources[entry.node]
            member.resources = measured ?? member.resources
            member.commands.record(rate, in: slot)
            member.lag.record(lag, in: slot)
            member.memory.record(measured?.memoryResidentBytes.map { Double($0) }, in: slot)
            member.disk.record(measured?.diskAvailableBytes.map { Double($0) }, in: slot)
            members[entry.node] = member
        }
        commands.record(total, in: slot)
        responseTime.record(time, in: slot)
        // Only its leader counts a group's incidents.
        let open = picture.nodes.reduce(0.0) { $0 + Double($1.heartbeat?.openIncidents ?? 0) }
        incidents.record(picture.leaders.count == commits.count ? open : nil, in: slot)
    }
}
