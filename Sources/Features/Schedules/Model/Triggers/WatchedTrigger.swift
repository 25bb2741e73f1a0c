import Objects
import Runners
import StateMachine

/// A trigger whose events are in an outside system, which a runner watches through a connection.
protocol WatchedTrigger: Trigger {
    static var cause: RunCause { get }
    /// Empty for any.
    static var connectionTypes: [String] { get }

    var access: WatchAccess { get }
    /// The table or folder. With another one the cursor starts again, and the ids of events mean something else.
    var subject: String { get }
    /// Where the watcher stores the content of events.
    var collection: String? { get }
    /// What a runner must have to watch it. Default: the kind.
    var watcher: String { get }

    /// What two events must share to count as one. Default: the watcher's id.
    func identity(ofEvent id: String) -> String
    /// The name of the event's file, if it has one.
    func fileName(ofEvent id: String) -> String?
}

/// The properties that all watched triggers have.
struct WatchAccess {
    static let properties = ["connection", "runner", "pollEvery"]

    /// Empty if the trigger needs none.
    let connection: String
    /// The label that a runner needs.
    let label: String?

    init(_ own: Properties, needsConnection: Bool = true) throws(Rejection) {
        let expected = "a name of 1 to 64 letters, digits, '.', '-' and '_'"
        let name = try own.value("connection", expected) { ConnectionRecord.isName($0) ? $0 : nil }
        guard name != nil || !needsConnection else { throw own.mismatch("connection", "the name of a connection") }
        connection = name ?? ""
        label = try own.value("runner", expected) { ConnectionRecord.isName($0) ? $0 : nil }
        _ = try own.seconds("pollEvery", atMost: Zone.day)
    }
}

extension WatchedTrigger {
    static var fansOut: Bool { false }

    var watcher: String { Self.kind }
    var source: String { "\(Self.kind) \(access.connection):\(subject)" }

    func identity(ofEvent id: String) -> String { id }
    func fileName(ofEvent id: String) -> String? { nil }

    /// Runners ask for watches by this, and are permitted to as if it were a job type.
    var workType: String { "thalweg:watch-\(watcher)" + (access.label.map { "@" + $0 } ?? "") }

    func authorize(_ caller: Access, tenantID: String, in state: any GroupState) throws {
        // Whoever may deploy can have a job use the connection and write objects anyway.
        guard !caller.allows(.deploy) else { return }
        try caller.require(.useConnection, on: access.connection)
        if let collection { try caller.require(.createObject, inCollection: collection, tenantID: tenantID) }
    }

    /// Why the trigger of a process cannot use the connection, which is nil if it is missing.
    func objection(to connection: ConnectionRecord?, processID: String) -> Rejection? {
        let name = access.connection
        guard !name.isEmpty else { return nil }
        guard let connection else {
            return Rejection(
                .notFound,
                "No connection named '\(name)' exists. Create it with 'thalweg connections set'"
            )
        }
        guard Self.connectionTypes.isEmpty || Self.connectionTypes.contains(connection.type) else {
            return .invalid(
                "The connection '\(name)' has the type '\(connection.type)'. A \(Self.kind) trigger needs one of "
                    + Self.connectionTypes.quoted
            )
        }
        return connection.refusal(of: processID).map { Rejection(.forbidden, $0) }
    }
}

extension Properties {
    /// A table, folder or path in an outside system.
    func place(_ name: String) throws(Rejection) -> String? {
        try value(name, "a text of 1 to 1024 bytes without control characters") { text in
            (1...1_024).contains(text.utf8.count) && text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F } ? text : nil
        }
    }

    func collection() throws(Rejection) -> String? {
        guard let name = try text("collection", limit: 64) else { return nil }
        try CollectionRecord.check(name: name)
        return name
    }
}
