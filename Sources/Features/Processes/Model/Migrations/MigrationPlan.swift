import BPMNModel
import Records

/// How elements and flows of one process correspond to those of another.
struct MigrationPlan {
    let source: CompiledProcess
    let target: CompiledProcess
    var elements = [0: 0]
    var flows: [Int: Int] = [:]

    /// - Throws: a rejection that names all instructions which are wrong, whatever is active.
    init(_ instructions: [MappingInstruction], from old: CompiledProcess, to new: CompiledProcess) throws {
        self.source = old
        self.target = new
        let (source, target) = (old.model, new.model)
        let sourceFlows = MigrationPlan.places(of: source.flows)
        let targetFlows = MigrationPlan.places(of: target.flows)
        var faults = MigrationFaults()
        var seen: Set<TextID> = []
        for instruction in instructions {
            let (from, to) = (instruction.sourceID, instruction.targetID)
            if !seen.insert(TextID(from)).inserted {
                faults.add("There are several instructions for '\(from)'. Map each element once")
            } else if let place = source.index(of: from) {
                if let found = target.index(of: to) {
                    elements[place] = found
                } else {
                    faults.add("'\(from)' is mapped to '\(to)', which is not an element of process '\(target.id)'")
                }
            } else if let place = sourceFlows[TextID(from)] {
                if let found = targetFlows[TextID(to)] {
                    flows[place] = found
                } else {
                    faults.add("'\(from)' is mapped to '\(to)', which is not a sequence flow of process '\(target.id)'")
                }
            } else {
                faults.add("'\(from)' is not an element of process '\(source.id)'")
            }
        }
        if elements[0] != 0 { faults.add("Process '\(source.id)' must be mapped to the process, not to an element") }
        try faults.reject(.invalidArgument)
    }

    init(from source: CompiledProcess, to target: CompiledProcess, elements: [Int: Int], flows: [Int: Int]) {
        (self.source, self.target) = (source, target)
        (self.elements, self.flows) = (elements, flows)
    }

    private static func places(of flows: [SequenceFlow]) -> [TextID: Int] {
        Dictionary(flows.enumerated().map { (TextID($0.element.id), $0.offset) }) { first, _ in first }
    }

    /// The position of an element or flow in the target; nil if it is not mapped.
    func counterpart(ofElement index: Int) -> Int? { elements[index] }
    func counterpart(ofFlow index: Int) -> Int? { flows[index] }

    func counterpart(of elementID: String) -> Element? {
        source.model.index(of: elementID).flatMap { elements[$0] }.map { target.model.elements[$0] }
    }

    /// Checks the mapping of an active element, including the events that its instances of this kind wait for.
    func check(_ index: Int, as kind: ElementKind, _ faults: inout MigrationFaults) {
        let events = target.awaitedEvents(of: elements[index] ?? 0, as: kind)
        let known = source.awaitedEvents(of: index, as: kind)
        let element = source.model.elements[index]
        guard let place = elements[index] else {
            return faults.add("The active element '\(element.id)' has no mapping")
        }
        let found = target.model.elements[place]
        var like = found
        // A job-based user task may become a native one.
        if element.userTask == nil { like.userTask = nil }
        if let difference = MigrationPlan.difference(element, like) {
            faults.add("'\(element.id)' must be mapped to an element of its kind, but '\(found.id)' \(difference)")
        }
        if source.regions?.definitions[index]?.isolation != target.regions?.definitions[place]?.isolation {
            faults.add("The active region '\(element.id)' must keep its isolation, but '\(found.id)' has another")
        }
        if let parent = element.parent, let scope = elements[parent], found.parent != scope {
            faults.add(
                "'\(element.id)' must stay in its scope, '\(target.model.elements[scope].id)' in process "
                    + "'\(target.model.id)', but '\(found.id)' is not directly inside"
            )
        }
        var taken: [Int: String] = [:]
        for event in known where event != index {
            guard let to = elements[event] else { continue }
            let (old, new) = (source.model.elements[event], target.model.elements[to])
            if !events.contains(to) {
                faults.add("Event '\(old.id)' must stay with '\(element.id)', but '\(new.id)' is not on '\(found.id)'")
            } else if let difference = MigrationPlan.difference(old, new) {
                faults.add("Event '\(old.id)' must be mapped to one of its kind, but '\(new.id)' \(difference)")
            }
            if let other = taken.updateValue(old.id, forKey: to) {
                faults.add("Two events are mapped to '\(new.id)': '\(other)' and '\(old.id)'")
            }
        }
    }

    /// Checks a joining gateway at which these flows have arrived.
    func check(gateway index: Int, _ arrived: [Int32], _ faults: inout MigrationFaults) {
        let gateway = source.model.elements[index]
        guard let place = elements[index] else {
            return faults.add("Flows wait at gateway '\(gateway.id)', which has no mapping")
        }
        check(index, as: gateway.kind, &faults)
        let found = target.model.elements[place]
        if found.incoming.count < gateway.incoming.count {
            faults.add(
                "'\(found.id)' must have as many incoming flows as '\(gateway.id)', \(gateway.incoming.count), "
                    + "but it has \(found.incoming.count)"
            )
        }
        if found.startQuantity != gateway.startQuantity {
            faults.add(
                "'\(found.id)' must start with \(gateway.startQuantity) flows, as '\(gateway.id)' does, but it takes "
                    + "\(found.startQuantity)"
            )
        }
        let rivals = source.joiningGateways[gateway.parent ?? 0] ?? []
        if let other = rivals.first(where: { $0 != index && elements[$0] == place }) {
            faults.add(
                "Two joins are mapped to '\(found.id)': '\(gateway.id)' and "
                    + "'\(source.model.elements[other].id)'"
            )
        }
        if gateway.activationCondition != nil, found.activationCondition == nil {
            faults.add("'\(found.id)' needs an activation condition, as '\(gateway.id)' has one")
        }
        if source.isSharedJoin(index) != target.isSharedJoin(place) {
            faults.add("Both or neither of '\(gateway.id)' and '\(found.id)' must join separately activated elements")
        }
        var taken: Set<Int> = []
        for flow in arrived.map({ Int($0) }) {
            let id = source.model.flows[flow].id
            guard let to = flows[flow] else {
                faults.add("Sequence flow '\(id)' was taken to '\(gateway.id)', but has no mapping")
                continue
            }
            if !found.incoming.contains(to) || !taken.insert(to).inserted {
                faults.add(
                    "Sequence flow '\(id)' must be mapped to a flow of its own that leads to '\(found.id)', not to "
                        + "'\(target.model.flows[to].id)'"
                )
            }
        }
    }

    /// Describes how the elements' kinds differ; nil if they are the same.
    static func difference(_ old: Element, _ new: Element) -> String? {
        if old.kind != new.kind { return "is \(new.kind.traits.phrase), not \(old.kind.traits.phrase)" }
        if (old.userTask == nil) != (new.userTask == nil) || (old.script == nil) != (new.script == nil)
            || (old.calledDecision == nil) != (new.calledDecision == nil)
        {
            return "is done in another way: by a job worker or not"
        }
        if old.isServiceNode != new.isServiceNode { return "is a service node, or is none any more" }
        let loops = [old, new].map { MigrationPlan.repetition(of: $0) }
        if loops[0] != loops[1] { return "is done \(loops[1]), not \(loops[0])" }
        if old.adHoc?.isSequential != new.adHoc?.isSequential { return "does its elements in another order" }
        if old.isTransaction != new.isTransaction { return "is a transaction, or is none any more" }
        if old.waitsForAll != new.waitsForAll || old.waitsForAll && old.isInterrupting != new.isInterrupting {
            return "waits for its events in another way"
        }
        let events = [old, new].map { $0.eventBehaviors.map { ObjectIdentifier(type(of: $0)) } }
        if events[0] == events[1] { return nil }
        guard old.isServiceNode else { return "has another kind of event" }
        return events[0].isEmpty
            ? "has a deadline or broker, which it did not start with" : "has lost its deadline or broker"
    }

    private static func repetition(of element: Element) -> String {
        guard let loop = element.loop else { return "once" }
        if case .condition = loop.repetition { return "in a standard loop" }
        if loop.concurrency != nil { return "in a parallel loop with a bound" }
        return loop.isSequential ? "in a sequential loop" : "in a parallel loop"
    }
}

/// The reasons why an instance cannot be migrated.
struct MigrationFaults {
    private static let limit = 20
    private(set) var messages: [String] = []

    mutating func add(_ message: String) {
        if messages.count < MigrationFaults.limit, !messages.contains(message) { messages.append(message) }
    }

    func reject(_ code: Rejection.Code) throws {
        if !messages.isEmpty { throw Rejection(code, messages.joined(separator: "\n")) }
    }
}
