import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Turns changes into the server-sent events that one client wants, and may see.
struct EventListener {
    /// A client's subscription. An empty list matches everything.
    struct Filter {
        var instances: [Key] = []
        var processes: [String] = []
        var tenants: [String] = []
        var kinds = ChangeKinds.all
    }

    /// The content of one event about a process.
    private struct Notice {
        var kinds: ChangeKinds = []
        var instances: Set<Key> = []
        var hasMore = false
    }

    /// With these bounds a client is sent some tens of kilobytes at a time, whatever the load.
    static let keysPerEvent = 50
    static let eventsAtOnce = 30

    let filter: Filter
    /// Nil on a server without login.
    let access: Access?
    var position: EventPosition
    /// Whether recent rounds had more instances than could be sent to this client.
    var isFlooded = false

    /// An event that carries only the client's position.
    func event(_ name: String) -> String { "event: \(name)\nid: \(self.position.text)\ndata: {}\n\n" }

    /// Advances past these rounds without reporting them.
    mutating func skip(_ rounds: [ChangeRound]) {
        for round in rounds { self.position.entries[round.group] = round.through }
    }

    /// - Returns: what to send; empty if nothing concerns this client.
    mutating func hear(_ rounds: [ChangeRound]) -> String {
        self.skip(rounds)
        var notices: [ProcessName: Notice] = [:]
        for round in rounds {
            for (name, changes) in round.processes {
                let kinds = self.kinds(of: name)
                if !kinds.isEmpty { self.add(changes, kinds, to: &notices[name, default: Notice()]) }
            }
        }
        let told = notices.filter { !$0.value.kinds.isEmpty }.sorted { $0.key < $1.key }
        self.isFlooded = told.contains { $0.value.hasMore }
        guard told.count <= Self.eventsAtOnce else { return self.event("reset") }
        let isComplete = rounds.allSatisfy(\.isComplete)
        var text = ""
        for (place, (name, notice)) in told.enumerated() {
            // Only the last event has the id, so a client that disconnects earlier receives all of them again.
            let id = isComplete && place == told.count - 1 ? "id: \(self.position.text)\n" : ""
            text += "event: change\n\(id)data: \(Self.data(name, notice))\n\n"
        }
        return isComplete ? text : text + self.event("reset")
    }

    /// The kinds of change in a process that the client has subscribed to and may read.
    private func kinds(of name: ProcessName) -> ChangeKinds {
        guard self.filter.processes.isEmpty || self.filter.processes.contains(name.processID),
            self.filter.tenants.isEmpty || self.filter.tenants.contains(name.tenantID)
        else { return [] }
        guard let access else { return self.filter.kinds }
        guard access.belongs(to: name.tenantID) else { return [] }
        var allowed: ChangeKinds = []
        if access.allows(.readInstance, on: name.processID) { allowed = .all.subtracting([.task, .process]) }
        if access.allows(.process("READ_USER_TASK"), on: name.processID) { allowed.insert(.task) }
        if access.allows(.readDefinition, on: name.processID) { allowed.insert(.process) }
        return allowed.intersection(self.filter.kinds)
    }

    private func add(_ changes: ProcessChanges, _ wanted: ChangeKinds, to notice: inout Notice) {
        func add(_ key: Key, _ all: ChangeKinds) {
            let kinds = all.intersection(wanted)
            guard !kinds.isEmpty else { return }
            notice.kinds.formUnion(kinds)
            if notice.instances.count < Self.keysPerEvent {
                notice.instances.insert(key)
            } else if !notice.hasMore {
                notice.hasMore = !notice.instances.contains(key)
            }
        }
        guard self.filter.instances.isEmpty else {
            for key in self.filter.instances { add(key, changes.instances[key] ?? []) }
            return
        }
        if !changes.kinds.isDisjoint(with: wanted) {
            notice.kinds.formUnion(changes.kinds.intersection(wanted))
            for (key, kinds) in changes.instances {
                if notice.hasMore { break }
                add(key, kinds)
            }
        }
        if changes.hasOtherVersions { notice.kinds.formUnion(wanted.intersection(.process)) }
    }

    private static func data(_ name: ProcessName, _ notice: Notice) -> String {
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("tenantId", name.tenantID)
        writer.member("processDefinitionId", name.processID)
        writer.stringsMember("kinds", notice.kinds.names)
        writer.stringsMember("processInstanceKeys", notice.instances.sorted().map(\.description))
        writer.member("hasMoreInstances", notice.hasMore)
        writer.endObject()
        return String(decoding: writer.bytes, as: UTF8.self)
    }
}
