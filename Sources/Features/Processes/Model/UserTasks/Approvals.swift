package import BPMNModel
import Basics
import FEEL
import JSON
package import Records

extension ProcessModel {
    /// Whether a user task is answered with `approved` and `comment`.
    package func isApproval(_ index: Int) -> Bool {
        elements[index].kind == .userTask && (isBundle || elements[index][extension: "approval"] != nil)
    }

    /// Whether the requester may withdraw while this task is open. Models without `thalweg:approval` count too, if the
    /// task is evidently one.
    package func allowsWithdrawal(at index: Int) -> Bool {
        isApproval(index) || elements[index][extension: "exclude"]?["requester"] == "true" || readsVerdict(of: index)
    }

    /// Whether the task, or the gateway right after it, reads `approved`. Further on, it may be another task's answer.
    fileprivate func readsVerdict(of index: Int) -> Bool {
        let task = elements[index]
        let choices = task.outgoing.map { elements[flows[$0].target] }
            .filter { $0.kind == .exclusiveGateway || $0.kind == .inclusiveGateway }
        var expressions = (task.outgoing + choices.flatMap(\.outgoing)).map { flows[$0].condition }
        expressions += task.outputMappings.map(\.source)
        expressions += [task.loop?.output?.element, task.loop?.completionCondition]
        if case .condition(let condition, _, _)? = task.loop?.repetition { expressions.append(condition) }
        return expressions.contains {
            guard case .feel(let source)? = $0 else { return false }
            return (try? FEELExpression(source))?.variableNames.contains(task.resultVariable ?? "approved") == true
        }
    }
}

/// The answers to a drawn task with `thalweg:approval`. A bundle's compiler adds elements for the same.
extension UserTasks {
    func checkVerdict(in result: VariableDocument, at active: ActiveElement) throws {
        guard active.element[extension: "approval"] != nil, result.json("approved")?.boolValue == nil else { return }
        throw Rejection(.invalidArgument, "The answer lacks 'approved', true or false. Approve or reject the task")
    }

    /// Throws `REJECTED`, unless the task was approved or the model reads the answer itself.
    ///
    /// - Returns: whether it was thrown.
    func throwRejection(in result: VariableDocument, at active: ActiveElement) throws -> Bool {
        guard active.element[extension: "approval"] != nil, result.json("approved") == .bool(false),
            !active.model.readsVerdict(of: active.index)
        else { return false }
        let comment =
            try sensitiveValues.hides("comment", at: active) ? ValueMask.text : result.json("comment")?.stringValue
        let (code, message) = (RunEnding.rejectionCode, comment ?? "")
        if try !errors.throwError(code: code, message: message, variables: result, from: active, includingOrigin: true)
        {
            try runFailure.endAsRejected(at: active, step: active.element.id, message: message)
        }
        return true
    }
}

extension VariableDocument {
    fileprivate func json(_ name: String) -> JSONValue? {
        entries.first { $0.name == name }.flatMap { try? JSONParser.parse($0.value) }
    }
}

/// Ends a request for whoever has started it, while it awaits an approval.
package struct WithdrawRequest: EngineCommand, FieldCoded {
    package static let number: UInt16 = 7_200
    package static let name = "WITHDRAW_REQUEST"
    package static let since: FeatureLevel = 6
    package static let blank = Self(Key(0))

    private var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
    }

    package var culprit: Culprit { .key(.elementInstance, key) }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard let record = try state.processInstance(key), access.belongs(to: record.tenantID),
            let requester = record.startedBy.name, access.isOwner(requester, accountKey: record.startedBy.accountKey)
        else { throw Rejection(.notFound, "You have no open request with key \(key). It may have ended") }
        try access.require(.createInstance, on: access.process(ofDefinition: record.definitionKey, state))
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        guard let record = try execution.state.processInstance(key), record.state == .active,
            record.parentInstanceKey == nil, try execution.located(key).record.state == .activated,
            try execution.located(key).record.interruptedBy != key, let approval = try openApproval(in: execution)
        else {
            throw Rejection(.invalidState, "Request \(key) waits for no approval, so it cannot be withdrawn")
        }
        try execution.suspensions.checkIsRunning(key)
        try execution.authorization.authorize([.terminate], at: key)
        try execution.runFailure.end(
            at: approval,
            as: .withdrawn,
            JSONValue(members: ["step": .string(approval.element.id)])
        )
        return .done
    }

    private func openApproval(in execution: Execution) throws -> ActiveElement? {
        let state = execution.state
        let called = try state.rows(ProcessInstanceRecord.self).scan(ProcessInstanceRecord.root, [.key(key)])
        for instance in [key] + called.map(\.key) {
            for task in try state.rows(UserTaskRecord.self).scan(UserTaskRecord.process, [.key(instance)])
            where task.state == .created {
                let active = try execution.located(task.elementInstanceKey)
                if active.model.allowsWithdrawal(at: active.index) { return active }
            }
        }
        return nil
    }
}
