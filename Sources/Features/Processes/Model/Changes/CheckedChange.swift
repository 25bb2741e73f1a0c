import BPMNModel
import ChangeRules
import JSON
import Records

/// The parts of a change between two definitions that are the same for all instances.
final class ModelComparison {
    private static let verdictLimit = 256

    let targetKey: Key
    let pair: ModelPair
    private(set) lazy var difference = pair.difference
    /// Whether an element is in another scope in the target.
    private(set) lazy var movesElements = pair.elements.contains { index, place in
        pair.source.elements[index].parent.flatMap { pair.elements[$0] } != pair.target.elements[place].parent
    }
    private var verdicts: [[[Marking]]: Soundness] = [:]

    init(_ pair: ModelPair, targetKey: Key) {
        self.pair = pair
        self.targetKey = targetKey
    }

    /// - Returns: the verdict, and how many states it took to find it this time.
    func soundness(before: [Marking], after: [Marking]) -> (Soundness, states: Int) {
        if let known = verdicts[[before, after]] { return (known, 0) }
        let verdict = Soundness(pair, before: before, after: after)
        if verdicts.count >= Self.verdictLimit { verdicts.removeAll() }
        verdicts[[before, after]] = verdict
        return (verdict, verdict.stateCount)
    }
}

/// A scope instance after a change: one that is active now, or a new one inside it.
struct Site: Hashable {
    var anchor: Key
    /// The sub-processes of the target that are created, outermost first.
    var path: [Int] = []
}

/// The verdict on changing one instance, and the plan for applying it. It is valid only until the instance next
/// changes.
struct CheckedChange {
    let instance: InstanceContext
    let elements: ActiveElements
    let comparison: ModelComparison
    let options: ChangeOptions
    var plan: MigrationPlan
    var violations: [Violation] = []
    var warnings: [Violation] = []
    /// Violations that the operator could accept. They do not end the check, so that one refusal names them all.
    var losses: [Violation] = []
    /// The tasks that only the target has behind the instance, in a retry.
    var skipped: [String] = []

    /// The element instances that stay active. A scope precedes its children.
    var kept: [ElementInstanceRecord] = []
    var dropped: [ElementInstanceRecord] = []
    /// Sub-processes that end while their children continue.
    var dissolved: [ElementInstanceRecord] = []
    /// For each kept or dissolved element instance, the kept one that is directly around its contents.
    var anchors: [Key: Key] = [:]
    /// Where kept elements of processes and sub-processes are afterwards.
    var sites: [Key: Site] = [:]
    /// Tokens that leave the joins at which they wait.
    var lifted: [TakenFlowRecord] = []
    /// Tokens on flows of the target. Those that `stay` are at their joins already.
    var tokens: [(site: Site, flow: Int, stays: Bool)] = []
    /// Completed activities that gain a compensation handler.
    var compensable: [CompensationRecord] = []

    var source: CompiledProcess { plan.source }
    var target: CompiledProcess { plan.target }
    var pair: ModelPair { comparison.pair }
    var difference: ModelDifference { comparison.difference }

    var refusal: Rejection? {
        violations.isEmpty ? nil : Rejection(.invalidState, violations.map(\.text).joined(separator: "\n"))
    }

    /// Notes what the instance would lose, which is a warning if the operator has accepted it.
    mutating func lose(_ rule: ConsistencyRule, _ elementID: String, _ message: String) {
        if options.accepts(rule, elementID) {
            warnings.add(rule, elementID, message)
        } else {
            losses.add(rule, elementID, "\(message). To go on anyway, accept '\(rule.rawValue)(\(elementID))'")
        }
    }

    /// Whether an active element is evaluated again with the change.
    func restarts(_ record: ElementInstanceRecord) -> Bool {
        options.manner == .retry && record.incidentKey != nil && !record.kind.traits.hasChildren
    }

    /// Changes whenever the instance makes progress.
    var revision: String {
        var writer = ByteWriter()
        writer.write(instance.record.definitionKey)
        for record in elements.records {
            writer.write(record.key)
            writer.write(record.state.rawValue)
        }
        return String(UInt64(bitPattern: StableHash.of(writer.bytes)), radix: 16)
    }

    /// One line for people, and JSON for the console.
    var description: (summary: String, details: [UInt8]) {
        let lists = [("added", difference.added), ("removed", difference.removed), ("changed", difference.changed)]
        var parts: [String] = []
        var writer = JSONWriter()
        writer.beginObject()
        for (name, ids) in lists {
            writer.key(name)
            writer.value(.array(ids.prefix(100).map { .string($0) }))
            guard !ids.isEmpty else { continue }
            let rest = ids.count > 5 ? " and \(ids.count - 5) more" : ""
            parts.append("\(name) \(ids.prefix(5).joined(separator: ", "))\(rest)")
        }
        writer.objects("warnings", warnings) { writer, warning in
            writer.member("rule", warning.rule.rawValue)
            writer.member("elementId", warning.elementID)
            writer.member("message", warning.message)
        }
        writer.endObject()
        return (parts.isEmpty ? "no element differs" : parts.joined(separator: "; "), writer.bytes)
    }
}

extension ElementKind {
    /// Whether the elements in its instances are connected by flows alone.
    var isFlowScope: Bool { self == .process || self == .subProcess || self == .eventSubProcess }
}

extension ProcessModel {
    /// The scopes around an element, innermost first.
    func scopes(around index: Int) -> [Int] {
        Array(sequence(first: index) { self.elements[$0].parent }.dropFirst())
    }
}
