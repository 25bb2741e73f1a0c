import CommandLineClient
import JSON

/// One screen of `top`.
struct TopPage: Sendable {
    private static let alarmLimit = 5

    let nodes: JSONValue
    let alarms: AlarmList
    let time: ContinuousClock.Instant
    private let watched: WatchedNodes

    init(nodes: JSONValue, alarms: AlarmList, time: ContinuousClock.Instant) {
        (self.nodes, self.alarms, self.time) = (nodes, alarms, time)
        watched = nodes.read(as: WatchedNodes.self)
    }

    private var members: [WatchedNode] { watched.items }

    private var replicas: [(node: String, group: Int, facts: WatchedReplica)] {
        members.flatMap { member in member.groups.map { ("\(member.nodeID)", Int($0.group), $0) } }
    }

    private static func lag(_ replicas: [WatchedReplica]) -> String {
        replicas.map { Int(clamping: $0.behind) }.max().map(TerminalText.grouped) ?? "-"
    }

    /// Commands a second by group. A node that has restarted, or was not heard both times, adds nothing.
    func rates(since earlier: TopPage) -> [Int: Int] {
        let seconds = max(0.001, (time - earlier.time) / .seconds(1))
        let before = earlier.replicas
        var counts: [Int: Double] = [:]
        for (node, group, facts) in replicas {
            guard let old = before.first(where: { $0.node == node && $0.group == group })?.facts else { continue }
            counts[group, default: 0] += max(0, Double(facts.commands) - Double(old.commands))
        }
        return counts.mapValues { Int(min($0 / seconds, 1e12).rounded()) }
    }

    func document(rates: [Int: Int]) -> JSONValue {
        JSONValue(members: [
            "nodes": nodes, "alarms": alarms.document, "commandsPerSecond": .integer(rates.values.reduce(0, +)),
        ])
    }

    func lines(rates: [Int: Int], width: Int?, style: TextStyle) -> [String] {
        let running = members.count { $0.state == "up" }
        let quorum = watched.hasQuorum ? style.good("quorum") : style.bad("NO QUORUM")
        let rate = rates.isEmpty ? "" : ", \(TerminalText.grouped(rates.values.reduce(0, +))) commands/s"
        let title = "Seen by node \(watched.seenBy): \(running) of \(members.count) nodes up, \(quorum)\(rate)"
        var open = alarms.items.prefix(Self.alarmLimit).flatMap {
            [AlarmList.headline($0, style: style)] + TerminalText.indented($0.summary, width)
        }
        let rest = alarms.items.count - Self.alarmLimit
        if rest > 0 { open.append("And \(rest) more: see 'thalweg alarms'.") }
        let tables = [nodeTable, groupTable(rates)].map { $0.lines(fitting: width) }
        return Array(([[title]] + tables + [open.isEmpty ? [alarms.absence] : open]).joined(separator: [""]))
    }

    private var nodeTable: Table {
        var table = Table([
            .number("NODE"), .text("SITE"), .key("ROLE"), .key("STATE"), .text("LEADS"), .number("BEHIND"),
            .text("ROUND TRIPS (ms)"),
        ])
        for member in members {
            let led = member.groups.filter(\.isLeader).map { "\($0.group)" }.joined(separator: ",")
            let trips = member.sees.map { peer in
                let time = peer.roundTripMicroseconds.map { "\(Double($0 / 100) / 10)" }
                return "\(peer.nodeID):\(time ?? "-")"
            }
            table.append([
                "\(member.nodeID)", member.site ?? "-", member.role, member.state, led.isEmpty ? "-" : led,
                Self.lag(member.groups), trips.joined(separator: " "),
            ])
        }
        return table
    }

    private func groupTable(_ rates: [Int: Int]) -> Table {
        var table = Table(["GROUP", "LEADER", "TERM", "COMMITTED", "BEHIND", "COMMANDS/S"].map { .number($0) })
        for (group, copies) in Dictionary(grouping: replicas, by: { $0.group }).sorted(by: { $0.key < $1.key }) {
            let leader = copies.first { $0.facts.isLeader }
            let facts = (leader ?? copies[0]).facts
            table.append([
                "\(group)", leader?.node ?? "none", "\(facts.term)", "\(facts.commitIndex)",
                Self.lag(copies.map { $0.facts }), rates[group].map(TerminalText.grouped) ?? "-",
            ])
        }
        return table
    }
}
