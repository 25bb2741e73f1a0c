import JSON
import JobSchema
import StateMachine

/// Starts a run for each event that a plug-in reports. The runner checks `with` against the trigger's schema.
struct PluginTrigger: WatchedTrigger {
    static let kind = "plugin"
    static let properties = ["trigger", "connection", "runner", "with", "filter"]
    static let cause = RunCause.plugin
    /// Any: the runner refuses those that the plug-in was not granted.
    static let connectionTypes: [String] = []

    let access: WatchAccess
    /// Like `acme.orders`.
    let subject: String
    let collection: String? = nil
    /// Events for which it does not hold start nothing.
    let filter: EventExpression?
    /// Nil unless it reads from a message broker.
    let messages: BrokerMessages?

    init(_ own: Properties) throws(Rejection) {
        access = try WatchAccess(own, needsConnection: false)
        guard let name = own["trigger"]?.stringValue, PluginManifest.id(in: name) != nil else {
            throw own.mismatch("trigger", "the trigger of a plug-in, like 'acme.orders'")
        }
        guard own["with"] == nil || own["with"]?.objectValue != nil else { throw own.mismatch("with", "an object") }
        subject = name
        filter = try EventExpression("filter", of: own)
        messages = BrokerMessages(trigger: name, settings: own["with"]?.objectValue)
    }

    func install(tenantID: String, in transaction: Transaction) throws {
        if filter != nil { try transaction.require(6) }
    }

    static func outsideEffects(of run: RunRecord, details: JSONObject) -> [String] {
        ["accepted a delivery, for run '\(run.runID)'"]
    }

    var watcher: String { subject }

    /// A plug-in may read and write the files that `with` names, as for a job.
    func authorize(_ caller: Access, tenantID: String, in state: any GroupState) throws { try caller.require(.deploy) }
}
