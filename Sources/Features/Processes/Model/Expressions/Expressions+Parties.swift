import BPMNModel
import Basics
import FEEL

extension Expressions {
    /// `startedBy()` or `completedBy(id)`; nil for any other name. Outside an instance, both return null.
    ///
    /// - Parameter chain: the scopes of the expression that calls it.
    func partyFunction(named name: String, of key: Key, at chain: [Key]) throws -> FEELFunction? {
        switch name {
        case "startedBy":
            let requester = try state.processInstance(key)?.startedBy.name
            return FEELFunction(parameters: []) { _, _ in requester.map { .string($0) } ?? .null }
        case "completedBy": return try completedBy(of: key, at: chain)
        default: return nil
        }
    }

    private func completedBy(of key: Key, at chain: [Key]) throws -> FEELFunction {
        let model = try state.processInstance(key).map { try process($0.definitionKey).model }
        let items = try LoopItems(around: chain, in: self)
        let tasks = try state.answeredUserTasks(of: key).filter {
            try $0.state == .completed && items.loop(separating: $0) == nil
        }
        return FEELFunction(parameters: [FEELParameter(name: "id")]) {
            evaluation,
            arguments throws(FEELEvaluationError) in
            guard let model else { return .null }
            try evaluation.step(count: tasks.count)
            // Null would pass a comparison such as `completedBy(id) != startedBy()`.
            guard case .string(let id)? = arguments.first else {
                throw .failed("'completedBy' needs the id of a user task, not \((arguments.first ?? .null).typeName)")
            }
            // The process has this id, so a bundle gives its step of the same name another.
            let elementID = id == model.id ? id + ".step" : id
            let completed = tasks.filter { $0.elementID == elementID }
            guard !completed.isEmpty || model.isUserTask(elementID) else {
                throw .failed("Process '\(model.id)' has no user task '\(id.prefix(200))'. Correct the id")
            }
            let last = completed.reversed().max { ($0.completedAt ?? 0) < ($1.completedAt ?? 0) }
            return last?.completedBy.name.map { .string($0) } ?? .null
        }
    }
}

extension ProcessModel {
    func isUserTask(_ id: String) -> Bool { index(of: id).map { elements[$0].kind == .userTask } ?? false }
}

extension FEELExpression {
    /// The variables that it reads: `variableNames` without the functions above, if it calls them.
    var readNames: Set<String> {
        Set(variableNames).filter { name in
            name != "startedBy" && name != "completedBy" || !source.filter { !$0.isWhitespace }.contains(name + "(")
        }
    }
}
