import JSON
import StateMachine

/// Starts a run for each signed HTTP request.
struct WebhookTrigger: Trigger {
    private enum Identity: String, CaseIterable {
        case idAndContent
        case id
    }

    static let kind = "webhook"
    static let properties = ["secret", "deduplicateBy"]
    static let fansOut = false
    static let hasSecret = true

    /// Whether a request with a known id is a duplicate, whatever its body.
    let ignoresContent: Bool
    private let hasIdentity: Bool

    var source: String { Self.kind }

    init(_ own: Properties) throws(Rejection) {
        // The API removes the secret before it submits a definition, because definitions are shown to users.
        guard own["secret"] == nil else { throw .invalid("The definition must not contain its 'secret'") }
        let identity: Identity? = try own.word("deduplicateBy")
        ignoresContent = identity == .id
        hasIdentity = identity != nil
    }

    func install(tenantID: String, in transaction: Transaction) throws {
        if hasIdentity { try transaction.require(6) }
    }

    static func outsideEffects(of run: RunRecord, details: JSONObject) -> [String] {
        ["accepted a delivery, for run '\(run.runID)'"]
    }
}
