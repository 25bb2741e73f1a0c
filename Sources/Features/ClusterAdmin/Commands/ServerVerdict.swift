import CommandLineClient
import JSON
import ProcessKit

/// How a server says that its cluster is. Commands only print it.
struct ServerVerdict: Equatable, Sendable {
    /// Only ``unhealthy`` means that requests fail.
    enum Word: String, Sendable {
        case healthy, degraded, unhealthy
    }

    var word: Word
    /// Worst first.
    var findings: [String] = []

    func heading(_ style: TextStyle) -> String {
        switch word {
        case .healthy: style.good("HEALTHY")
        case .degraded: style.warning("DEGRADED")
        case .unhealthy: style.bad("UNHEALTHY")
        }
    }

    /// Whether the exit code shall be 1.
    func isFailure(isStrict: Bool) -> Bool { word == .unhealthy || word == .degraded && isStrict }

    func write(to fields: inout JSONFields) {
        fields["verdict"] = .string(word.rawValue)
        fields["findings"] = .array(findings.map { .string($0) })
    }
}

extension ServerVerdict {
    /// Nil if the message has none, as those of release 0.5.0.
    init?(_ message: ClusterVerdictMessage) {
        guard let word = Word(rawValue: message.verdict) else { return nil }
        self.init(word: word, findings: Self.findings(in: message))
    }

    static func findings(in message: ClusterVerdictMessage) -> [String] {
        message.findings.map { TerminalText.sanitized($0.text) }
    }

    /// Through Camunda's routes, which earlier releases and other servers have too, and which need no login. No request
    /// is retried on 503, since that is the result to report.
    init(askingPlainly connection: ServerConnection) async throws {
        let isDown = try await connection.exchange(.status).status == 503
        let word = (try? await connection.exchange(.clusterHealth).document())?.text("status")
        guard isDown || word == "DOWN" else {
            self.init(word: word == "DEGRADED" ? .degraded : .healthy)
            return
        }
        let reason = (try? await connection.exchange(.readiness).document())?["detail"].stringValue
        let text = TerminalText.sanitized(reason ?? "the server says that it cannot serve requests")
        self.init(word: .unhealthy, findings: [text])
    }
}
