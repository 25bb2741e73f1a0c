/// What becomes of the signals and messages that start a process which has left the project.
struct Handover {
    /// A file of the project with processes.
    struct File {
        let path: String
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
    private let unclaimed: [(message: ItemID, path: String)]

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
            younger.first { $0.events.contains(message) }.map { (message: message, path: $0.path) }
        }
    }

    private static func firstKey(of item: DeployedItem) -> Int64 { Int64(item.versions[0].key) ?? 0 }

    /// What is lost when the process is retired.
    ///
    /// - Parameters:
    ///   - isRunning: whether it has running instances. Messages wait only behind those.
    ///   - awaited: an event in `orphaned` that a running instance may send.
    func warnings(isRunning: Bool, awaited: ItemID?) -> [String] {
        var lines = (isRunning ? unclaimed : []).map { message, path in
            "the \(process) is being retired, and \(path) is not its successor for the \(message). Buffered messages "
                + "from before \(path) was deployed that still wait for their turn will start nothing. Prune only when "
                + "the old process has handled them"
        }
        guard let awaited else { return lines }
        lines.append(
            "the \(process) is being retired, but a running instance may send the \(awaited), which does not start its "
                + "successor. Add that start event to the successor, or wait until the instance has ended"
        )
        return lines
    }
}
