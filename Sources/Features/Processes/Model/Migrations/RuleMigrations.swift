import BPMNModel
import ChangeRules
import FEEL
import JSONSchema
import Records

/// Migrates many instances by rules. Each is matched, checked, authorized and migrated in one transaction, so none is
/// ever suspended and the condition sees the state that is migrated.
struct RuleMigrations: EnginePart, EmitsEvents, UsesTransaction, UsesBatchOperations, UsesChangeCache, UsesChangeChecks,
    UsesDataTypes, UsesExpressions, UsesInstanceAuthorization, UsesModelChanges, UsesTransfers
{
    let core: Core<Self>

    /// - Throws: a rejection for a rule that is malformed, has no target, or cannot be a condition.
    func compile(_ request: MigrationRequest) throws -> [CompiledMigrationRule] {
        let tenantID = request.tenantID
        guard try state.lastVersion(processID: request.processID, tenantID: tenantID) > 0 else {
            throw Rejection(.notFound, "No process with id '\(request.processID.prefix(200))' is deployed")
        }
        let source = try latestDefinition(processID: request.processID, tenantID: tenantID)
        let samples = try source.map { try sampleVariables(of: try process($0.key)) } ?? FEELContext()
        return try request.rules.map { text in
            let rule = try MigrationRule(text)
            try checkType(of: try changeCache.condition(rule.condition), with: samples)
            let target =
                if let version = rule.version {
                    try state.definition(processID: rule.processID, version: version, tenantID: tenantID)
                } else {
                    try latestDefinition(processID: rule.processID, tenantID: tenantID)
                }
            guard let target else {
                let name = rule.processID.prefix(200) + (rule.version.map { ":\($0)" } ?? "")
                throw Rejection(.notFound, "The target '\(name)' is not deployed. Deploy it first")
            }
            try transaction.access?.require(.updateInstance, on: target.processID)
            return CompiledMigrationRule(condition: rule.condition, definitionKey: target.key)
        }
    }

    /// FEEL has no static types. So a condition whose variables all have a declared type is tried on samples.
    private func checkType(of condition: InstanceCondition, with samples: FEELContext) throws {
        let expression = condition.expression
        guard condition.functions.isEmpty, expression.variableNames.allSatisfy({ samples[$0] != nil }),
            let result = try? expression.evaluate(samples, environment: expressions.expressionEnvironment(false))
        else { return }
        if case .boolean = result.value { return }
        // A conversion such as `date(day)` can fail just because of the sample.
        let calls = expression.source.split(separator: "(").dropLast().contains { $0.last?.isLetter ?? false }
        if result.value == .null, calls || expression.source.contains("/") { return }
        throw Rejection(
            .invalidArgument,
            "The condition '\(expression.source.prefix(200))' must be true or false, but "
                + (result.warnings.first.map { "it cannot be evaluated: \($0.prefix(200))" }
                    ?? "its type is \(result.value.typeName)")
        )
    }

    /// A value for each variable that is declared as a number, a text or a boolean.
    private func sampleVariables(of process: CompiledProcess) throws -> FEELContext {
        var samples = FEELContext()
        for object in process.model.elements[0].dataObjects where !object.isList {
            guard let schema = try? transaction.dataType(object.type, tenantID: process.definition.tenantID) else {
                continue
            }
            let fitting = ["1", "\"a\"", "true", "[]", "{}"].map { Array($0.utf8) }.filter { json in
                !schema.validate(json: json).violations.contains { $0.rule == "type" && $0.pointer.isEmpty }
            }
            guard fitting.count == 1, fitting[0] != Array("[]".utf8), fitting[0] != Array("{}".utf8) else { continue }
            samples[object.variable] = try VariableConversion.value(of: fitting[0])
        }
        return samples
    }

    func createRuleMigration(_ command: CreateRuleMigration) throws -> Answer {
        var migration = RuleMigrationRecord(request: command.request, rules: try compile(command.request))
        let answer = try batchOperations.createBatchOperation(
            .init(.migrate, definitionKey: migration.rules.first?.definitionKey)
        )
        guard case .made(let key, _) = answer else { return answer }
        (migration.operationKey, migration.actorID, migration.reason) = (key, transaction.subject, command.reason)
        (migration.canary, migration.maxFailures, migration.rate) = (command.canary, command.maxFailures, command.rate)
        (migration.progress.migrationStop, migration.progress.failureStop) = (command.canary, command.maxFailures)
        try emit(RuleMigrationAdded(migration))
        return answer
    }

    // MARK: One instance

    /// The rule that an instance matches, or its outcome if there is none.
    func match(_ key: Key, by migration: RuleMigrationRecord) throws -> MigrationVerdict {
        guard let record = try state.processInstance(key), record.state == .active,
            record.tenantID == migration.request.tenantID
        else { return MigrationVerdict(key: key, outcome: .gone) }
        let instance = try instance(key)
        var verdict = MigrationVerdict(key: key, outcome: .unmatched)
        guard instance.process.definition.processID.hasSameBytes(as: migration.request.processID) else {
            return verdict
        }
        let facts = InstanceFacts(of: instance, in: authorization)
        facts.maskVariables()
        for (place, rule) in migration.rules.enumerated() {
            let (value, warning) = try facts.evaluate(rule.condition)
            guard case .boolean(let holds) = value else {
                let problem = warning ?? "its value is of type \(value.typeName)"
                verdict.message =
                    verdict.message ?? "Rule \(place + 1) is neither true nor false: \(problem.prefix(200))"
                continue
            }
            guard holds else { continue }
            guard let first = verdict.rule else {
                verdict.rule = Int32(place)
                if migration.request.rejectsOverlap { continue } else { break }
            }
            guard migration.rules[Int(first)].definitionKey != rule.definitionKey else { continue }
            return verdict.with(.overlapping, "OVERLAP: rules \(first + 1) and \(place + 1) both match")
        }
        guard let place = verdict.rule else { return verdict }
        if migration.rules[Int(place)].definitionKey == record.definitionKey, try !dataTypes.hasOlderTypes(instance) {
            return MigrationVerdict(key: key, outcome: .unmatched)
        }
        guard instance.process.definition.isPrivate else { return verdict.with(.migrated, nil) }
        return verdict.with(.overlapping, "OVERLAP: it has a private version, whose changes would be lost")
    }

    /// Migrates an instance that has matched, unless the verdict says why not.
    ///
    /// - Throws: a rejection that came up when the instance was partly changed.
    func migrate(_ matched: MigrationVerdict, by migration: RuleMigrationRecord) throws -> MigrationVerdict {
        guard matched.outcome == .migrated, let place = matched.rule else { return matched }
        let definitionKey = migration.rules[Int(place)].definitionKey
        guard let definition = try state.definition(definitionKey), definition.deletedAt == nil else {
            return matched.with(.inconsistent, "The target \(definitionKey) has been deleted")
        }
        var options = ChangeOptions()
        // The instructions are shared by all versions and targets, and apply where both ends exist.
        let (source, target) = (try instance(matched.key).process.model, try process(definitionKey))
        options.mappings = migration.request.mappings.filter {
            source.has($0.sourceID) && target.model.has($0.targetID)
        }
        (options.allowsPast, options.accepted) = (migration.request.allowsPast, migration.request.accepted)
        let change = try changeChecks.checkChange(of: matched.key, to: target, options: options)
        if let refusal = change.refusal { return matched.with(.inconsistent, refusal.reason) }
        do {
            try authorization.authorize(change, options, isAdHoc: false)
        } catch let denial as Rejection where denial.code == .forbidden {
            return matched.with(.denied, denial.reason)
        }
        let (reason, author) = (migration.reason, migration.actorID)
        try modelChanges.apply(change, kind: "MIGRATION", reason: reason, author: author, batch: migration.operationKey)
        return change.warnings.isEmpty
            ? matched : matched.with(.migrated, change.warnings.map(\.text).joined(separator: "\n"))
    }

    // MARK: Items of the batch operation

    func act(on item: BatchItemRecord, by migration: RuleMigrationRecord) throws {
        // The turn may have ended since the item was queued.
        guard migration.progress.turn.rate > 0 else { return }
        try end(item, as: try migrate(try match(item.item.key, by: migration), by: migration), of: migration)
    }

    func end(_ item: BatchItemRecord, as verdict: MigrationVerdict, of migration: RuleMigrationRecord) throws {
        try count(verdict.outcome, in: migration)
        let message = verdict.message.map { String($0.prefix(environment.limits.batchErrorLength)) }
        try batchOperations.end(item, errorMessage: verdict.outcome.isFailure ? message : nil)
        try endTurnIfOver(migration.operationKey)
    }
}

extension ProcessModel {
    fileprivate func has(_ id: String) -> Bool { index(of: id) != nil || flows.contains { $0.id == id } }
}
