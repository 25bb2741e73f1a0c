import BPMNModel
import Records

/// The items of the loops around an element instance, also in the instances that have called its own.
struct LoopItems {
    private let state: any GroupState
    /// The scopes around it, innermost first.
    private var scopes: [Key] = []
    /// For the body of each of these loops, the inner instance that the element is in.
    private var items: [Key: Key] = [:]

    init(around key: Key, in part: some EnginePart) throws {
        state = part.state
        var (inner, next) = (Key?.none, try state.elementInstance(key))
        while let record = next {
            scopes.append(record.key)
            if record.kind == .multiInstanceBody, let inner, try Self.hasItems(record, part) {
                items[record.key] = inner
            }
            (inner, next) = (record.key, try Self.scope(of: record, state))
        }
    }

    /// The body of the loop in which a task belongs to another item than the element; nil if there is none.
    func loop(separating task: UserTaskRecord) throws -> Key? {
        guard !items.isEmpty else { return nil }
        var (inner, next) = (Key?.none, try state.elementInstance(task.elementInstanceKey))
        while let record = next {
            if scopes.contains(record.key) { return items[record.key].flatMap { $0 == inner ? nil : record.key } }
            (inner, next) = (record.key, try Self.scope(of: record, state))
        }
        return nil
    }

    var innermost: Key? { scopes.first { items[$0] != nil } }

    /// The turns of a loop with a condition all work on the same thing.
    private static func hasItems(_ body: ElementInstanceRecord, _ part: some EnginePart) throws -> Bool {
        guard let instance = try part.state.processInstance(body.processInstanceKey) else { return false }
        let model = try part.process(instance.definitionKey).model
        switch model.index(of: body.elementID).flatMap({ model.elements[$0].loop?.repetition }) {
        case .collection?, .cardinality?: return true
        case .condition?, nil: return false
        }
    }

    private static func scope(of record: ElementInstanceRecord, _ state: any GroupState) throws
        -> ElementInstanceRecord?
    {
        let key = try record.scopeKey ?? state.processInstance(record.processInstanceKey)?.parentElementInstanceKey
        return try key.flatMap { try state.elementInstance($0) }
    }
}
