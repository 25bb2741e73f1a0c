import Alarms
import Basics
import Foundation
import JSON
import MailTransport

/// A notice in the forms that channels send.
struct NoticeText {
    let notice: AlarmNotice
    let cluster: String
    let node: NodeID
    let runbook: String
    let kinds: AlarmKinds
    let now: Date
    /// The address of the console.
    var console: String?
    /// By the names of the alarms.
    var troubles: [String: [RunTrouble]] = [:]

    private var single: AlarmView? { notice.alarms.count == 1 ? notice.alarms.first : nil }
    /// Of the worst open alarm.
    private var severity: Severity? { notice.alarms.filter { $0.record.isOpen }.map { $0.finding.severity }.max() }

    /// Such as `[prod] CRITICAL node-down:node-3`. Always ASCII.
    var subject: String {
        let what = single?.record.name ?? "\(notice.alarms.count) alarms"
        let remark = notice.isWithoutQuorum ? " (no quorum, from node \(node))" : ""
        let drill = !notice.alarms.isEmpty && notice.alarms.allSatisfy(\.finding.isDrill) ? "DRILL " : ""
        return "[\(cluster)] \(drill)\(severity?.name.uppercased() ?? "CLEARED") \(what)\(remark)"
    }

    /// For people.
    var lines: [String] {
        guard let alarm = single else {
            let listed = notice.listed.flatMap { alarm in
                ["\(alarm.record.isOpen ? alarm.finding.severity.name : "cleared"): \(alarm.finding.summary)"]
                    + details(of: alarm)
            }
            let rest = notice.alarms.count - notice.listed.count
            return listed + [(rest > 0 ? "And \(rest) more. " : "") + "Run 'thalweg alarms' to see them all."]
        }
        let since = Self.text(alarm.record.firstSeenAt)
        let count = alarm.record.count > 1 ? " (\(alarm.record.count) times)" : ""
        guard alarm.record.isOpen else {
            let span = "It lasted from \(since) to \(Self.text(alarm.record.lastSeenAt))\(count)."
            return ["Cleared: \(alarm.finding.summary)", span]
        }
        return [alarm.finding.summary] + details(of: alarm) + [
            "Next step: \(kinds.nextStep(for: alarm.finding))", "Since: \(since)\(count)",
            "Runbook: \(runbook)#\(alarm.finding.kind)",
        ]
    }

    private func details(of alarm: AlarmView) -> [String] {
        troubles[alarm.record.name]?.flatMap { $0.lines(linkingTo: console) } ?? []
    }

    /// The pages of the runs that `lines` name.
    var links: [String] {
        var seen: Set<String> = []
        return notice.listed.flatMap { troubles[$0.record.name] ?? [] }.compactMap { $0.link(in: console) }
            .filter { seen.insert($0).inserted }
    }

    /// CloudEvents 1.0, structured mode.
    var cloudEvent: String {
        let type = single.map { $0.record.isOpen ? "raised" : "cleared" } ?? "summary"
        let alarms = notice.listed.map { JSONValue(ListedAlarm($0, runbook: runbook, kinds: kinds, time: Self.text)) }
        let data = JSONValue(members: [
            "title": .string(subject), "text": .string(lines.joined(separator: "\n")),
            "sender": .string("node-\(node)"),
            "noQuorum": .bool(notice.isWithoutQuorum), "total": .int(Int64(notice.alarms.count)),
            "alarms": .array(alarms),
        ])
        let event = JSONValue(members: [
            "specversion": .string("1.0"), "id": .string(notice.id), "source": .string("urn:thalweg:\(cluster)"),
            "type": .string("thalweg.alarm.\(type)"), "subject": .string(single?.record.name ?? "summary"),
            "time": .string(now.formatted(Self.timeStyle)), "datacontenttype": .string("application/json"),
            "data": data,
        ])
        return String(decoding: event.serialized(), as: UTF8.self)
    }

    /// Mail systems drop a repetition by its `Message-ID`.
    func mail(_ channel: MailChannel) -> OutgoingMail {
        var mail = OutgoingMail(from: channel.sender, messageID: "\(notice.id)@\(cluster).thalweg.invalid")
        (mail.to, mail.subject, mail.text) = (channel.recipients, subject, (lines + [""]).joined(separator: "\n"))
        return mail
    }

    /// For Alertmanager's API v2. As with Prometheus, an alert outlasts three repetitions that get lost.
    func alerts(repeatSeconds: Int64) -> String {
        let expiry = now.addingTimeInterval(Double(4 * repeatSeconds)).formatted(Self.timeStyle)
        let alerts = notice.alarms.map { alarm in
            let labels = JSONValue(members: [
                "alertname": .string(alarm.finding.kind), "source": .string(alarm.finding.source),
                "severity": .string(alarm.finding.severity.name), "cluster": .string(cluster),
            ])
            let annotations = JSONValue(members: [
                "summary": .string(alarm.finding.summary), "description": .string(kinds.nextStep(for: alarm.finding)),
                "runbook_url": .string("\(runbook)#\(alarm.finding.kind)"),
            ])
            let start = alarm.record.firstSeenAt
            let end = alarm.record.clearedAt.map { Self.text(max($0, start)) } ?? expiry
            return JSONValue(members: [
                "labels": labels, "annotations": annotations, "startsAt": .string(Self.text(start)),
                "endsAt": .string(end),
            ])
        }
        return String(decoding: JSONValue.array(alerts).serialized(), as: UTF8.self)
    }

    /// What syslog(3) would write for the facility `daemon`.
    var syslogLine: String {
        let level =
            switch severity {
            case .critical: 2
            case .warning: 4
            case .info, nil: 5
            }
        return "<\(3 * 8 + level)>thalweg: \(subject): \(lines.joined(separator: " "))"
    }

    private static let timeStyle = Date.ISO8601FormatStyle(includingFractionalSeconds: true)

    private static func text(_ time: GroupTime) -> String { DateTime.text(time.rawValue) }
}
