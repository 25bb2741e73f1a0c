import CommandLineClient
import JSON

/// What `alarms` prints. Texts are wrapped, never cut: their ends say what to do.
struct AlarmList: Sendable {
    let document: JSONValue
    private let listed: AlarmsAndSilences

    init(document: JSONValue) {
        self.document = document
        listed = document.read(as: AlarmsAndSilences.self)
    }

    var items: [ListedAlarm] { listed.items }
    var isWithoutQuorum: Bool { listed.isWithoutQuorum }

    /// The alarms that pass a test, as the server has written them.
    func documents(where isIncluded: (ListedAlarm) -> Bool) -> [JSONValue] {
        (document.member("items")?.arrayValue ?? []).filter { isIncluded($0.read(as: ListedAlarm.self)) }
    }

    /// In place of an empty list.
    var absence: String {
        isWithoutQuorum
            ? "This node cannot tell which alarms are open. See 'thalweg cluster status'." : "No open alarms."
    }

    func lines(width: Int?, style: TextStyle) -> [String] {
        var lines: [String] = []
        if isWithoutQuorum {
            lines += [style.bad("No quorum confirms this list: it is only this node's view."), ""]
        }
        lines +=
            items.isEmpty
            ? [absence] : Array(items.map { Self.block($0, width, style) }.joined(separator: [""]))
        var table = Table([.key("SILENCED"), .time("FROM"), .time("UNTIL"), .message("COMMENT")])
        for silence in listed.silences {
            let times = [silence.startsAt, silence.endsAt].map { TerminalText.timestamp($0) }
            table.append([silence.match] + times + [silence.comment])
        }
        if !table.rows.isEmpty { lines += [""] + table.lines(fitting: width) }
        if listed.channels.isEmpty {
            lines += [
                "", "This node has no channels, so no notifications are sent.",
                "Set them with 'thalweg settings set alarms FILE'.",
            ]
        }
        return lines
    }

    /// The alarms whose state differs from an earlier list; without one, the open alarms.
    func changes(since earlier: AlarmList?) -> [JSONValue] {
        guard let earlier else { return documents { !$0.isCleared } }
        func mark(_ alarm: ListedAlarm) -> String { Self.headline(alarm, style: .plain) + (alarm.firstSeen ?? "") }
        let known = Set(earlier.items.map(mark))
        return documents { !known.contains(mark($0)) }
    }

    /// Such as `CRITICAL  node-down:node-3  raised, 3 times`.
    static func headline(_ alarm: ListedAlarm, style: TextStyle) -> String {
        let isCleared = alarm.isCleared
        var remarks = isCleared ? [] : [alarm.inhibitedBy.map { "part of \($0)" } ?? alarm.state]
        if !isCleared, !alarm.isPresent { remarks.append("recovering") }
        if alarm.count > 1 { remarks.append("\(alarm.count) times") }
        let severity = TerminalText.sanitized(alarm.severity).uppercased()
        let word = TerminalText.padded(isCleared ? "CLEARED" : severity, to: 8)
        let label = isCleared ? style.good(word) : word == "CRITICAL" ? style.bad(word) : style.warning(word)
        let rest = [alarm.id, remarks.joined(separator: ", ")].filter { !$0.isEmpty }
        return "\(label)  \(TerminalText.sanitized(rest.joined(separator: "  ")))"
    }

    static func block(_ alarm: ListedAlarm, _ width: Int?, _ style: TextStyle) -> [String] {
        let first = TerminalText.timestamp(alarm.firstSeen ?? "")
        let last = TerminalText.timestamp(alarm.lastSeen ?? "")
        let details =
            alarm.isCleared
            ? ["From \(first) to \(last)."]
            : ["Next step: \(alarm.nextStep)", "Since \(first). See \(alarm.runbook)"]
        let texts = [alarm.summary] + details
        return [headline(alarm, style: style)] + texts.flatMap { TerminalText.indented($0, width) }
    }
}
