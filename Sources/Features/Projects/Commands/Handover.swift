import CommandLineClient
import JSON
import ProcessEngine

/// What becomes of the signals and messages that start a process which has left the project.
struct Handover {
    /// A file of the project with processes.
    struct File {
        let path: String
        let processes: [ItemID]
        /// Those that start its processes.
        let events: Set<ItemID>
        /// For each of its processes.
        let deployed: [DeployedItem?]

        fileprivate var isNew: Bool { deployed.contains { $0?.isRetired != false } }
    }

    private let process: ItemID
    /// The events that start no new process.
    let orphaned: Set<ItemID>
    /// Whether a new process takes over any event. The old one must then be retired, or that event would start both.
    let hasSuccessor: Bool
    /// The messages that go on to start a younger process, which is not the successor and so gets only new ones.
    private let unclaimed: [(message: ItemID, file: File)]

    init(of item: DeployedItem, events: Set<ItemID>, to files: [File]) {
        let messages = events.filter { $0.kind == Needs.message }
        let newFiles = files.filter(\.isNew)
        let inherited = newFiles.map { $0.events.intersection(messages) }.max { $0.count < $1.count } ?? []
        let younger = files.filter { file in
            file.isNew || file.deployed.contains { $0.map(Self.firstKey) ?? 0 > Self.firstKey(of: item) }
        }
        process = item.id
        orphaned = events.subtracting(newFiles.flatMap(\.events))
        hasSuccessor = newFiles.contains { !$0.events.isDisjoint(with: events) }
        unclaimed = messages.subtracting(inherited).sorted().compactMap { message in
            younger.first { $0.events.contains(message) }.map { (message: message, file: $0) }
        }
    }

    private static func firstKey(of item: DeployedItem) -> Int64 { Int64(item.versions[0].key) ?? 0 }

    /// Why retiring the process now would lose messages; nil if it would not. They wait only behind running instances.
    func obstacle(in inventory: Inventory) async throws -> String? {
        for (message, file) in unclaimed {
            let heirs = [process] + file.processes
            let others = inventory.items.map(\.id).filter { $0.kind == ItemID.process && !heirs.contains($0) }
            let count = try await waiting(message, in: inventory.tenant, ignoring: Set(others.map(\.name)))
            guard count != 0 else { continue }
            let found = count.map { "has buffered messages that wait for their turn: \($0)" }
            return "the \(process) \(found ?? "may have buffered messages that wait for their turn"), and \(file.path) "
                + "is not its successor for the \(message), so they would start nothing"
        }
        return nil
    }

    /// How many messages only processes among `others` have taken, if any; nil if the server does not tell.
    private func waiting(_ message: ItemID, in tenant: Tenant, ignoring others: Set<String>) async throws -> Int? {
        do {
            return try await tenant.search("/buffered-messages/search", where: ["name": .string(message.name)]).count {
                let takers = $0.member("correlatedProcessIds")?.arrayValue?.compactMap(\.stringValue) ?? []
                return !$0.text("correlationKey").isEmpty && others.isSuperset(of: takers.flatMap(Recipient.parts))
            }
        } catch is ClientFailure {
            return nil
        }
    }

    /// - Parameter awaited: an event in `orphaned` that a running instance may send.
    func warning(of awaited: ItemID) -> String {
        "the \(process) is being retired, but a running instance may send the \(awaited), which does not start its "
            + "successor. Add that start event to the successor, or wait until the instance has ended"
    }
}
