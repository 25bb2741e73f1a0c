import BPMNModel
import ChangeRules
import JSON
import Records

/// Options for fitting an instance to another model, beyond matching equal ids.
package struct ChangeOptions: Hashable, Sendable {
    package var mappings: [MappingInstruction] = []
    /// Active elements that are canceled. Their tokens return to the flows that they came by.
    package var dropped: [String] = []
    /// Whether steps that the instance has passed already are warnings instead of violations.
    package var allowsPast = false

    package init() {}
}

/// The parts of a change between two definitions that are the same for all instances.
final class ModelComparison {
    private static let verdictLimit = 256

    let targetKey: Key
    let pair: ModelPair
    private(set) lazy var difference = pair.difference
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
    var plan: MigrationPlan
    var violations: [Violation] = []
    var warnings: [Violation] = []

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
