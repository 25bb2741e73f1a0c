import Authentication
import ConnectorKit
import Connectors
import ConnectorsFeature
import Gateway
import JSON
import JobKit
import OutboundHTTP
import StateMachine
import Subscriptions
import Synchronization

/// The header fields that a subscription adds to its requests. Their values may have `{{secrets.NAME}}`.
final class WebhookHeaders: Sendable {
    static let limit = 20
    private static let valueBytes = 8_192
    /// How soon a secret's new value is used.
    private static let lifetime = Duration.seconds(1)
    private static let reserved: Set = [
        "connection", "content-encoding", "content-length", "content-type", "expect", "host", "keep-alive", "te",
        "trailer", "transfer-encoding", "upgrade", "user-agent", "webhook-id", "webhook-signature", "webhook-timestamp",
    ]

    private let templates: [(name: String, value: String)]
    private let tenantID: String
    private let target: WebTarget
    private let queries: any QueryGateway
    private let box: SecretBox
    private let known = Mutex<(fields: [(String, String)], time: ContinuousClock.Instant)?>(nil)

    init(
        _ settings: SubscriptionSettings,
        tenantID: String,
        target: WebTarget,
        queries: any QueryGateway,
        box: SecretBox
    ) {
        templates = settings.headerObject.members.map { ($0.key, $0.value.stringValue ?? "") }
        (self.tenantID, self.target, self.queries, self.box) = (tenantID, target, queries, box)
    }

    /// Rejects what no request could have, and credentials that would be stored in the clear.
    static func check(_ name: String, _ value: String) throws(DeliveryFailure) {
        func isToken(_ byte: UInt8) -> Bool {
            (48...57).contains(byte) || (97...122).contains(byte | 0x20) || "!#$%&'*+-.^_`|~".utf8.contains(byte)
        }
        guard (1...128).contains(name.utf8.count), name.utf8.allSatisfy(isToken) else {
            throw DeliveryFailure("A header's name has up to 128 letters, digits and marks such as '-'. Correct it")
        }
        guard !reserved.contains(name.lowercased()) else {
            throw DeliveryFailure("Thalweg sets the header '\(name)' itself. Leave it out")
        }
        guard isValue(value) else {
            throw DeliveryFailure("The header '\(name)' must have up to \(valueBytes) printable ASCII characters")
        }
        if name.lowercased().hasSuffix("authorization"), SecretPlaceholder.all(in: value).isEmpty {
            throw DeliveryFailure(
                "The header '\(name)' would be stored unencrypted. Save its value with 'thalweg secrets set NAME', and "
                    + "write {{secrets.NAME}}"
            )
        }
    }

    private static func isValue(_ text: String) -> Bool {
        text.utf8.count <= valueBytes && text.utf8.allSatisfy { (32...126).contains($0) }
    }

    /// - Throws: a reason that has no secret's value.
    func current() async throws(DeliveryFailure) -> [(String, String)] {
        if let known = known.withLock({ $0 }), ContinuousClock.now - known.time < Self.lifetime { return known.fields }
        var fields: [(String, String)] = []
        for (name, template) in templates {
            var values: [String: String] = [:]
            for secret in SecretPlaceholder.all(in: template) { values[secret.name] = try await value(of: secret.name) }
            let text = SecretPlaceholder.replacing(in: template) { values[$0.name] ?? "" }
            guard Self.isValue(text) else {
                throw DeliveryFailure(
                    "a secret in the header '\(name)' has a line break, or is not ASCII. Set it again"
                )
            }
            fields.append((name, text))
        }
        known.withLock { [fields] in $0 = (fields, .now) }
        return fields
    }

    private func value(of name: String) async throws(DeliveryFailure) -> String {
        let filters = [("tenantId", tenantID), ("name", name)].map {
            SearchFilter.compare(field: View.secret.position($0.0), .equal, values: [.text($0.1)])
        }
        let request = SearchRequest(view: .secret, filter: .all(filters), limit: 1)
        guard
            let rows = try? await queries.search(request, consistency: .linearizable).rows.map({ try SecretRecord($0) })
        else { throw DeliveryFailure("the secret '\(name)' cannot be read now") }
        guard let row = rows.first else {
            throw DeliveryFailure("there is no secret '\(name)'. Run 'thalweg secrets set'")
        }
        guard row.processes.isEmpty,
            row.hosts.isEmpty || AllowedHosts(row.hosts).contains(host: target.host, port: target.port)
        else {
            throw DeliveryFailure("the secret '\(name)' is limited to other hosts, or to processes. Use another")
        }
        guard let value = row.value(in: box) else {
            throw DeliveryFailure("the secret '\(name)' was saved with a different secrets key. Set it again")
        }
        return value
    }
}

extension SubscriptionSettings {
    var headerObject: JSONObject { headers.flatMap { try? JSONParser.parse($0) }?.objectValue ?? JSONObject() }
}
