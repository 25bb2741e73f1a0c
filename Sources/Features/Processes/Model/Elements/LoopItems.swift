import BPMNModel
import Records

/// The items of the loops around an element instance, also in the instances that have called its own.
struct LoopItems {
    private let state: any GroupState
    /// The element instance and the scopes around it, innermost first.
    private var scopes: [Key]
    /// For the body of each of these loops, the inner instance that the element is in.
    private var items: [Key: Key] = [:]

    /// - Parameter chain: the element instance, which may not be stored yet, and its scopes up to the process.
    init(around chain: [Key], in part: some EnginePart) throws {
        (state, scopes) = (part.state, chain)
        while let process = scopes.last, let key = try state.processInstance(process)?.parentElementInstanceKey,
            let caller = try state.elementInstance(key)
        {
            scopes += try part.scopeChain(caller)
        }
        for (inner, key) in zip(scopes, scopes.dropFirst()) {
            guard let body = try state.elementInstance(key), body.kind == .multiInstanceBody else { continue }
            if try Self.hasItems(body, part) { items[key] = inner }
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
