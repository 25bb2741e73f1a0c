import CommandLineClient
import JSON

/// One screen of `top`.
struct TopPage: Sendable {
    private static let alarmLimit = 5

    let nodes: JSONValue
    let alarms: AlarmList
    let time: ContinuousClock.Instant

    private var members: [JSONValue] { nodes.member("items")?.arrayValue ?? [] }

    private var replicas: [(node: String, group: Int, facts: JSONValue)] {
        members.flatMap { member in
            Self.groups(of: member).map { (member.digits("nodeId"), $0.member("group")?.integerValue ?? 0, $0) }
        }
    }

    private static func groups(of member: JSONValue) -> [JSONValue] { member.member("groups")?.arrayValue ?? [] }
    private static func leads(_ replica: JSONValue) -> Bool { replica.member("leader")?.boolValue == true }

    private static func lag(_ replicas: [JSONValue]) -> String {
        replicas.compactMap { $0.member("behind")?.integerValue }.max().map(TerminalText.grouped) ?? "-"
    }

    /// Commands a second by group. A node that has restarted, or was not heard both times, adds nothing.
    func rates(since earlier: TopPage) -> [Int: Int] {
        let seconds = max(0.001, (time - earlier.time) / .seconds(1))
        let before = earlier.replicas
        var counts: [Int: Double] = [:]
        for (node, group, facts) in replicas {
            let old = before.first { $0.node == node && $0.group == group }?.facts.member("commands")?.integerValue
            guard let old, let new = facts.member("commands")?.integerValue else { continue }
            counts[group, default: 0] += max(0, Double(new) - Double(old))
        }
        return counts.mapValues { Int(min($0 / seconds, 1e12).rounded()) }
    }

    func document(rates: [Int: Int]) -> JSONValue {
        JSONValue(members: [
            "nodes": nodes, "alarms": alarms.document, "commandsPerSecond": .integer(rates.values.reduce(0, +)),
        ])
    }

    func lines(rates: [Int: Int], width: Int?, style: TextStyle) -> [String] {
        let running = members.count { $0.text("state") == "up" }
        let quorum = nodes.member("quorum")?.boolValue == true ? style.good("quorum") : style.bad("NO QUORUM")
        let rate = rates.isEmpty ? "" : ", \(TerminalText.grouped(rates.values.reduce(0, +))) commands/s"
        let title = "Seen by node \(nodes.digits("seenBy")): \(running) of \(members.count) nodes up, \(quorum)\(rate)"
        var open = alarms.items.prefix(Self.alarmLimit).flatMap {
            [AlarmList.headline($0, style: style)] + TerminalText.indented($0.text("summary"), width)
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
            let groups = Self.groups(of: member)
            let led = groups.filter(Self.leads).map { $0.digits("group") }.joined(separator: ",")
            let trips = (member.member("sees")?.arrayValue ?? []).map { peer in
                let time = peer.member("roundTripMicroseconds")?.integerValue.map { "\(Double($0 / 100) / 10)" }
                return "\(peer.digits("nodeId")):\(time ?? "-")"
            }
            table.append([
                member.digits("nodeId"), member.member("site")?.stringValue ?? "-", member.text("role"),
                member.text("state"), led.isEmpty ? "-" : led, Self.lag(groups), trips.joined(separator: " "),
            ])
        }
        return table
    }

    private func groupTable(_ rates: [Int: Int]) -> Table {
        var table = Table(["GROUP", "LEADER", "TERM", "COMMITTED", "BEHIND", "COMMANDS/S"].map { .number($0) })
        for (group, copies) in Dictionary(grouping: replicas, by: { $0.group }).sorted(by: { $0.key < $1.key }) {
            let leader = copies.first { Self.leads($0.facts) }
            let facts = (leader ?? copies[0]).facts
            table.append([
                "\(group)", leader?.node ?? "none", facts.digits("term"), facts.digits("commitIndex"),
                Self.lag(copies.map { $0.facts }), rates[group].map(TerminalText.grouped) ?? "-",
            ])
        }
        return table
    }
}
