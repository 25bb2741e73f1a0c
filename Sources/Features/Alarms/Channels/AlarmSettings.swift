package import Alarms
import Basics
import Foundation
import JSON
import MailTransport
import OutboundHTTP

/// Why settings cannot be used, or why a notification was not delivered.
package struct ChannelFailure: Error, Hashable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Where a channel's notifications go.
enum Destination: Sendable {
    case webhook(Endpoint, key: [UInt8])
    case chat(Endpoint, ChatService)
    case mail(MailChannel)
    case alertmanager(Endpoint)
    case deadMan(Endpoint)
    case command([String])
    case syslog(socket: String)

    var audience: AlarmRoute.Audience {
        switch self {
        case .webhook, .chat, .mail, .command, .syslog: .people
        case .alertmanager: .aggregator
        case .deadMan: .deadMan
        }
    }
}

/// The file that `thalweg serve --alarms` names (`docs/guides/monitoring.md`).
package struct AlarmSettings: Sendable {
    package static let byteLimit = 256 << 10

    package private(set) var policy = AlarmPolicy()
    package private(set) var runbook = "docs/runbook.md"
    private(set) var clusterName: String?
    private(set) var consoleURL: String?
    /// Nil allows every address: the file is the operator's own.
    private(set) var allowedNetworks: [Network]?
    private(set) var channels: [String: (destination: Destination, timeoutSeconds: Int)] = [:]

    /// The defaults, and no channel.
    package init() {}

    /// - Throws: `JSONError` or `ChannelFailure`.
    package init(parsing bytes: [UInt8]) throws {
        var object = try SettingsObject(try JSONParser.parse(bytes), place: "the file")
        clusterName = try object.take("clusterName", Self.name) { $0.line(where: Finding.isName) }
        consoleURL = try object.take("consoleUrl", "an address like https://thalweg.example.com") { value in
            value.line { $0.wholeMatch(of: #/https?://[!"$-~]{1,200}/#) != nil }
        }
        runbook = try object.text("runbook") ?? runbook
        let networks = try object.take("allowedNetworks", "a list of networks like 10.0.0.0/8") { value in
            value.lines { Network($0) != nil }
        }
        allowedNetworks = networks?.compactMap { Network($0) }
        policy.clearDelaySeconds = try object.number("clearDelaySeconds") ?? policy.clearDelaySeconds
        policy.openIncidents = try object.number("openIncidents", in: 0...1_000_000_000) ?? policy.openIncidents
        policy.timerDelaySeconds = try object.number("timerDelaySeconds") ?? policy.timerDelaySeconds
        policy.jobWaitSeconds = try object.number("jobWaitSeconds") ?? policy.jobWaitSeconds
        policy.skippedRuns = try object.number("skippedRuns") ?? policy.skippedRuns
        policy.backupAgeSeconds = try object.number("backupAgeSeconds") ?? policy.backupAgeSeconds
        policy.backupLogAgeSeconds = try object.number("backupLogAgeSeconds") ?? policy.backupLogAgeSeconds
        let list = try object.take("channels", "a list of at most \(AlarmRegistry.channelLimit) channels") { value in
            value.arrayValue.flatMap { $0.count <= AlarmRegistry.channelLimit ? $0 : nil }
        }
        try object.finish()
        for (index, value) in (list ?? []).enumerated() { try addChannel(value, place: "channel \(index + 1)") }
    }

    /// What the previous release would refuse in it; nil if it has nothing like that.
    package var addition: String? {
        let chats = channels.filter { if case .chat = $0.value.destination { true } else { false } }
        return consoleURL != nil ? "'consoleUrl'" : chats.keys.min().map { "The type of the channel '\($0)'" }
    }

    /// The names of the channels that run a program, or write to another socket than the system log's.
    package var localChannels: [String] {
        channels.filter {
            switch $0.value.destination {
            case .command: true
            case .syslog(let socket): socket != Self.systemLog
            case .webhook, .chat, .mail, .alertmanager, .deadMan: false
            }
        }.keys.sorted()
    }

    private static let systemLog = "/dev/log"
    private static let name = "a name of letters, digits, dots, hyphens and underscores"

    private mutating func addChannel(_ value: JSONValue, place: String) throws {
        var object = try SettingsObject(value, place: place)
        let name = try object.require("name", Self.name) { $0.line { Finding.isName("channel-\($0)") } }
        guard channels[name] == nil else { throw ChannelFailure("The channel '\(name)' is defined twice") }
        let destination = try Self.destination(&object)
        var route = AlarmRoute(channel: name, audience: destination.audience)
        if route.audience != .deadMan {
            let severity = try object.take("minimumSeverity", "info, warning or critical") { value in
                Severity.allCases.first { $0.name == value.stringValue }
            }
            let form = "a list of one or more alarm ids, kinds or sources, with '*' only at the end of each"
            let patterns = try object.take("match", form) { $0.lines(where: Finding.isPattern) }
            route.minimumSeverity = severity ?? route.minimumSeverity
            route.patterns = patterns ?? route.patterns
        }
        route.repeatSeconds = try object.number("repeatSeconds") ?? route.repeatSeconds
        channels[name] = (destination, Int(try object.number("timeoutSeconds", in: 1...60) ?? 10))
        policy.routes.append(route)
        try object.finish()
    }

    private static func destination(_ object: inout SettingsObject) throws -> Destination {
        let types = "webhook, slack, teams, mail, alertmanager, dead-man, command or syslog"
        switch try object.require("type", types, { $0.line() }) {
        case "webhook":
            let key = try object.require("secret", "'whsec_' followed by 24 to 64 bytes in Base64", signingKey)
            return .webhook(try endpoint(&object, scheme: "http"), key: key)
        case "slack": return .chat(try endpoint(&object, scheme: "http"), .slack)
        case "teams": return .chat(try endpoint(&object, scheme: "http"), .teams)
        case "mail":
            let channel = MailChannel(
                endpoint: try endpoint(&object, scheme: "smtp"),
                sender: try object.require("from", "an e-mail address") { $0.line().flatMap(MailAddress.init) },
                recipients: try object.require("to", "a list of e-mail addresses") { value in
                    value.lines { MailAddress($0) != nil }?.compactMap(MailAddress.init)
                },
                requiresTLS: try object.take("tls", "true or false", { $0.boolValue }) ?? true
            )
            guard channel.requiresTLS || channel.endpoint.password == nil else {
                throw ChannelFailure("A password is sent to a mail server only with TLS, but 'tls' is false")
            }
            return .mail(channel)
        case "alertmanager":
            var endpoint = try endpoint(&object, scheme: "http")
            if endpoint.url.hasSuffix("/") { endpoint.url.removeLast() }
            if !endpoint.url.hasSuffix("/api/v2/alerts") { endpoint.url += "/api/v2/alerts" }
            return .alertmanager(endpoint)
        case "dead-man": return .deadMan(try endpoint(&object, scheme: "http"))
        case "command":
            let words = try object.require("command", "a list of a program's absolute path and its arguments") {
                $0.lines().flatMap { $0[0].hasPrefix("/") ? $0 : nil }
            }
            return .command(words)
        case "syslog":
            let path = try object.take("socket", "a path of at most 107 bytes") { $0.line { $0.utf8.count <= 107 } }
            return .syslog(socket: path ?? systemLog)
        case let other: throw ChannelFailure("The channel type '\(other.prefix(64))' is unknown. Use \(types)")
        }
    }

    private static func endpoint(_ object: inout SettingsObject, scheme: String) throws -> Endpoint {
        let url = try object.require("url", "a URL that starts with \(scheme):// or \(scheme)s://") { value in
            value.line { $0.hasPrefix("\(scheme)://") || $0.hasPrefix("\(scheme)s://") }
        }
        return Endpoint(
            url: url,
            user: try object.text("user"),
            password: try object.text("password"),
            authorityFile: try object.text("caFile")
        )
    }

    private static func signingKey(_ value: JSONValue) -> [UInt8]? {
        guard let text = value.line(), text.hasPrefix("whsec_"),
            let key = Base64.decode(padded: String(text.dropFirst(6)))
        else { return nil }
        return (24...64).contains(key.count) ? key : nil
    }
}
