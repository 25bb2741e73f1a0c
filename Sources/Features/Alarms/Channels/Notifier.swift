package import Alarms
package import Basics
import Foundation
import JSON
import OutboundHTTP
import ProcessKit

/// Sends notices to the channels of a node. Makes one attempt; when to make another is not decided here.
package struct Notifier: Sendable {
    package let settings: AlarmSettings
    private let kinds: AlarmKinds
    private let cluster: String
    private let node: NodeID

    package init(_ settings: AlarmSettings, kinds: AlarmKinds, clusterID: String, node: NodeID) {
        self.settings = settings
        self.kinds = kinds
        self.node = node
        cluster = settings.clusterName ?? clusterID
    }

    package var hasClusterName: Bool { settings.clusterName != nil }

    /// Speaks for another cluster with the same settings.
    package func speaking(for clusterID: String?) -> Notifier {
        clusterID.map { Notifier(settings, kinds: kinds, clusterID: $0, node: node) } ?? self
    }

    /// Returns when the receiver has accepted the notice; throws within the channel's time-out otherwise.
    ///
    /// - Parameter ownURL: where this node serves the console.
    package func send(_ notice: AlarmNotice, about troubles: [String: [RunTrouble]] = [:], ownURL: String? = nil)
        async throws
    {
        guard let (destination, timeout) = settings.channels[notice.channel],
            let route = settings.policy.routes.first(where: { $0.channel == notice.channel })
        else { throw ChannelFailure("node \(node) has no such channel") }
        var text = NoticeText(
            notice: notice,
            cluster: cluster,
            node: node,
            runbook: settings.runbook,
            kinds: kinds,
            now: Date()
        )
        (text.console, text.troubles) = (settings.consoleURL ?? ownURL, troubles)
        let networks = settings.allowedNetworks
        switch destination {
        case .webhook(let endpoint, let key):
            let (event, id) = (Array(text.cloudEvent.utf8), notice.id)
            try await endpoint.send(timeoutSeconds: timeout, allowing: networks) { client, login in
                if let failure = await client.deliver(event, id: id, key: key, headers: login) { throw failure }
            }
        case .chat(let endpoint, let service):
            let message = service.message(title: text.subject, lines: text.lines, links: text.links).serialized()
            try await endpoint.send(timeoutSeconds: timeout, allowing: networks) { client, login in
                try await client.notify(message, headers: login + [("Content-Type", "application/json")])
            }
        case .mail(let channel): try await channel.send(text.mail(channel), timeoutSeconds: timeout, allowing: networks)
        case .alertmanager(let endpoint):
            let alerts = Array(text.alerts(repeatSeconds: route.repeatSeconds).utf8)
            try await endpoint.send(timeoutSeconds: timeout, allowing: networks) { client, login in
                try await client.notify(alerts, headers: login + [("Content-Type", "application/json")])
            }
        case .deadMan(let endpoint):
            try await endpoint.send(timeoutSeconds: timeout, allowing: networks) { client, login in
                try await client.notify(nil, headers: login)
            }
        case .command(let words): try await Self.run(words, text, timeoutSeconds: timeout)
        case .syslog(let path): try Self.log(text.syslogLine, to: path)
        }
    }

    private static func run(_ words: [String], _ text: NoticeText, timeoutSeconds: Int) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await execute(words, text) }
            group.addTask {
                try await Task.sleep(for: .seconds(timeoutSeconds))
                throw ChannelFailure("the command did not exit within \(timeoutSeconds) s")
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private static func execute(_ words: [String], _ text: NoticeText) async throws {
        let variables = ["THALWEG_ALARM_TITLE": text.subject, "THALWEG_ALARM_TEXT": text.lines.joined(separator: "\n")]
        let process = try PipedProcess(words, environment: variables, sharesErrors: true)
        switch try await process.run(input: Array("\(text.cloudEvent)\n".utf8)) {
        case .exited(0): return
        case .exited(let code): throw ChannelFailure("the command ended with exit code \(code)")
        case .signaled(let number): throw ChannelFailure("the command was ended by signal \(number)")
        }
    }

    /// syslog(3) would neither report a failure nor return while the daemon hangs.
    private static func log(_ line: String, to path: String) throws {
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        defer { if descriptor >= 0 { close(descriptor) } }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let sent = withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(descriptor, line, line.utf8.count, 0, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        guard sent < 0 else { return }
        let reason = String(cString: strerror(errno))
        throw ChannelFailure("cannot write to \(path): \(reason)")
    }
}
