import CommandLineClient
import JSON
import StateStore

/// What may change for the things that users have stored. It only informs, so nothing here stops an upgrade.
struct UpgradeNotices {
    private struct Notice {
        let change: DefaultChange
        let kind: String
        let tenantID: String
        let name: String
        let places: [String]

        var line: String {
            let subject = tenantID == "<default>" ? name : "\(name) (tenant \(tenantID))"
            return places.isEmpty ? subject : "\(subject): \(places.joined(separator: ", "))"
        }
    }

    private static let pageSize = 500

    private var notices: [Notice] = []
    /// Why the list is incomplete.
    private(set) var problems: [String] = []

    init() {}

    init(of topics: [UpgradeTopic], in file: StateFile, isInUse: Bool) {
        for topic in topics {
            do {
                try file.survey(topic.query, columns: 3, isInUse: isInUse) { row in
                    let texts = row.prefix(2).map { String(decoding: $0, as: UTF8.self) }
                    add(texts[1], of: texts[0], content: row[2], topic)
                }
            } catch {
                problems.append("Not every \(topic.kind) could be read: \(error)")
            }
        }
    }

    init(of topics: [UpgradeTopic], on connection: ServerConnection) async {
        for topic in topics {
            do { try await read(topic, on: connection) } catch {
                problems.append(
                    "Not every \(topic.kind) could be read: \((error as? ClientFailure)?.message ?? "\(error)")"
                )
            }
        }
        do {
            let request = APIRequest(.get, "settings", root: APIRequest.ownRoot, about: "settings")
            let list = try await connection.send(request)
            addServer(options: Self.options(in: list))
            add(channels: list.member("alarmChannels")?.arrayValue ?? [])
        } catch {
            problems.append("The settings could not be read: \((error as? ClientFailure)?.message ?? "\(error)")")
        }
    }

    mutating func addServer(options: [String: [String]]) {
        notices += ServerChanges.affecting(options).map {
            Notice(change: $0, kind: "server", tenantID: "<default>", name: "this server", places: [])
        }
    }

    mutating func addChannels(in data: String, options: [String: [String]]) {
        let (channels, isComplete) = ChannelPatterns.channels(in: data, options: options)
        add(channels: channels)
        if !isComplete { problems.append("Not every alarm channel could be read. Run this as the server's user.") }
    }

    private mutating func add(channels: [JSONValue]) {
        for channel in channels {
            let (change, name) = (ChannelPatterns.change, channel.text("name"))
            let places = ChannelPatterns.refused(in: channel)
            guard !places.isEmpty else { continue }
            notices.append(Notice(change: change, kind: "channel", tenantID: "<default>", name: name, places: places))
        }
    }

    /// The values that the nodes have in force. The API does not show options that cannot be settings.
    private static func options(in list: JSONValue) -> [String: [String]] {
        var options: [String: [String]] = [:]
        for item in list.member("items")?.arrayValue ?? [] {
            options[item.text("name")] = item.member("nodes")?.arrayValue?.compactMap {
                $0.member("value")?.stringValue
            }
        }
        return options
    }

    private mutating func read(_ topic: UpgradeTopic, on connection: ServerConnection) async throws {
        var cursor: String?
        repeat {
            var request = topic.search.page(limit: Self.pageSize, after: cursor)
            request.isForAllTenants = true
            let page = try await SearchPage(connection.send(request))
            for item in page.items {
                var content = item.serialized()
                if var request = topic.content(item) {
                    request.isForAllTenants = true
                    content = try await connection.response(to: request).body
                }
                add(item.text(topic.nameField), of: item.text("tenantId"), content: content, topic)
            }
            cursor = page.items.count < Self.pageSize ? nil : page.endCursor
        } while cursor != nil
    }

    private mutating func add(_ name: String, of tenantID: String, content: [UInt8], _ topic: UpgradeTopic) {
        for (change, found) in Dictionary(grouping: topic.findings(name, content), by: { $0.change }) {
            if change.sparesDefaultTenant, tenantID == "<default>" { continue }
            let places = found.map { $0.place }.filter { !$0.isEmpty }
            notices.append(Notice(change: change, kind: topic.kind, tenantID: tenantID, name: name, places: places))
        }
    }

    private var sorted: [Notice] {
        notices.sorted { ($0.change.id, $0.kind, $0.tenantID, $0.name) < ($1.change.id, $1.kind, $1.tenantID, $1.name) }
    }

    /// Each change once, with what it concerns below it. None if there is nothing to say.
    var lines: [String] {
        var lines: [String] = []
        var last: DefaultChange?
        for notice in sorted {
            if notice.change != last { lines += ["  \(notice.change.text)", "  \(notice.change.remedy)"] }
            lines.append("    - \(notice.line)")
            last = notice.change
        }
        lines += problems.map { "  \($0)" }
        return lines.isEmpty ? [] : ["What may change for you:"] + lines.map { TerminalText.sanitized($0) }
    }

    var json: JSONValue {
        .array(
            sorted.map { notice in
                JSONValue(members: [
                    "change": .string(notice.change.id), "kind": .string(notice.kind), "name": .string(notice.name),
                    "tenantId": .string(notice.tenantID), "places": .array(notice.places.map { .string($0) }),
                    "text": .string(notice.change.text), "remedy": .string(notice.change.remedy),
                ])
            }
        )
    }
}
