import BPMNModel
package import ChangeRules
import Records

/// Gives one running instance another model. It is one transaction, so nothing reaches the instance in between, and a
/// refusal leaves no trace.
package struct ModelChange {
    package enum Target {
        /// A deployed definition.
        case definition(Key)
        /// A private version, made from the instance's current file and the id of its process.
        case file((_ current: [UInt8], _ processID: String) throws -> [UInt8])
    }

    package struct Outcome {
        /// Nil if there are violations, in which case the transaction must be rolled back.
        package var changeKey: Key?
        package var revision = ""
        package var processID = ""
        package var sourceKey = Key(0)
        package var targetKey = Key(0)
        package var difference = ModelDifference()
        package var violations: [Violation] = []
        package var warnings: [Violation] = []
        package var forecast = Answer.ChangeForecast()
        /// The instances that were changed with it.
        package var called: [Key] = []
    }

    package var key: Key
    package var target: Target
    package var options = ChangeOptions()
    package var reason = ""
    /// Whether called instances change too, if the file has their process.
    package var includesCalled = false
    /// The `revision` that the instance must still have.
    package var revision: String?

    package init(_ key: Key, to target: Target) {
        self.key = key
        self.target = target
    }

    package func run(in transaction: Transaction) throws -> Outcome {
        let before = try Execution(transaction).placements.activeElements(of: key).records
        var outcome = try Execution.run(in: transaction) { try run(in: $0) }
        guard outcome.changeKey != nil else { return outcome }
        let after = try Execution(transaction).placements.activeElements(of: key).records
        outcome.forecast = try Answer.ChangeForecast(from: before, to: after, in: transaction.state)
        return outcome
    }

    private func run(in execution: Execution) throws -> Outcome {
        let instance = try execution.changeChecks.activeInstance(key)
        let (process, file) = try resolveTarget(for: instance, in: execution)
        var change = try execution.changeChecks.checkChange(of: key, to: process, options: options)
        try execution.authorization.authorize(change, options, isAdHoc: file != nil)
        if let revision, revision != change.revision {
            change.violations = [
                Violation(.stale, change.source.model.id, "The instance has moved on. Preview the change again")
            ]
        }
        var outcome = Outcome(
            revision: change.revision,
            processID: process.definition.processID,
            sourceKey: instance.record.definitionKey,
            targetKey: process.definition.key,
            difference: change.difference,
            violations: change.violations,
            warnings: change.warnings
        )
        guard change.violations.isEmpty else { return outcome }
        let changeKey = try execution.modelChanges.apply(change, reason: reason, author: execution.transaction.subject)
        if includesCalled, let file { try changeCalled(by: change.kept, to: file, in: execution, &outcome) }
        if outcome.violations.isEmpty { outcome.changeKey = changeKey }
        return outcome
    }

    private func resolveTarget(
        for instance: InstanceContext,
        in execution: Execution
    ) throws -> (CompiledProcess, PrivateFile?) {
        let current = instance.process.definition
        switch target {
        case .definition(let key):
            guard let found = try execution.state.definition(key), found.tenantID == current.tenantID,
                found.deletedAt == nil
            else { throw Rejection(.notFound, "No process definition with key \(key) is deployed") }
            return (try execution.process(key), nil)
        case .file(let make):
            let content = try execution.state.resource(current.resourceKey)?.content ?? []
            let file = try execution.modelChanges.store(
                privateFile: try make(content, current.processID),
                named: current.resourceName
            )
            return (try execution.modelChanges.addPrivateVersion(from: file, for: instance), file)
        }
    }

    private func changeCalled(
        by elements: [ElementInstanceRecord],
        to file: PrivateFile,
        in execution: Execution,
        _ outcome: inout Outcome
    ) throws {
        var options = ChangeOptions()
        (options.allowsPast, options.accepted) = (self.options.allowsPast, self.options.accepted)
        var open = elements[...]
        var count = 0
        while let caller = open.popFirst() {
            guard caller.kind == .callActivity || caller.kind == .serviceTask, let key = caller.waitsFor,
                try execution.state.processInstance(key)?.state == .active
            else { continue }
            count += 1
            guard count <= Self.calledLimit else {
                throw Rejection(
                    .invalidArgument,
                    "The instance has called more than \(Self.calledLimit) others. Deploy the model and migrate them"
                )
            }
            let instance = try execution.instance(key)
            let processID = instance.process.definition.processID
            open += try execution.placements.activeElements(of: key).records
            guard file.model(processID) != nil else { continue }
            try execution.transaction.access?.requireChange(of: key, execution.state)
            let process = try execution.modelChanges.addPrivateVersion(from: file, for: instance)
            let change = try execution.changeChecks.checkChange(of: key, to: process, options: options)
            try execution.authorization.authorize(change, options, isAdHoc: true)
            func located(_ findings: [Violation]) -> [Violation] {
                findings.map { Violation($0.rule, $0.elementID, "In called instance \(key): \($0.message)") }
            }
            outcome.violations.add(all: located(change.violations))
            outcome.warnings.add(all: located(change.warnings))
            guard change.violations.isEmpty else { continue }
            try execution.modelChanges.apply(change, reason: reason, author: execution.transaction.subject)
            outcome.called.append(key)
        }
    }

    private static var calledLimit: Int { 100 }
}
