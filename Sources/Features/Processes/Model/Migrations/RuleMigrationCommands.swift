import Basics
package import Records

/// Creates a batch operation that migrates by rule. Its items follow as for any other operation.
package struct CreateRuleMigration: EngineCommand, FieldCoded {
    package static let number: UInt16 = 2_601
    package static let name = "CREATE_MIGRATION"
    package static let blank = Self(MigrationRequest(), reason: "", rate: 1)

    package var request: MigrationRequest
    package var reason: String
    /// Instances a second.
    package var rate: Int32
    package var canary: Int32?
    package var maxFailures: Int32?

    package init(_ request: MigrationRequest, reason: String, rate: Int32) {
        self.request = request
        self.reason = reason
        self.rate = rate
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try request.fields(&visitor)
        try visitor.field("reason", &reason)
        try visitor.field("rate", &rate)
        try visitor.field("canary", &canary)
        try visitor.field("maxFailures", &maxFailures)
        try visitor.field("accept", &request.accepted, since: 6)
    }

    package var tenantID: String { request.tenantID }
    package var culprit: Culprit { .command(.command, name: "a migration of '\(request.processID)'") }

    package func authorize(_ access: Access, in state: any GroupState) throws { try request.authorize(access) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.ruleMigrations.createRuleMigration(self)
    }
}

extension MigrationRequest {
    /// The permission on the targets is checked when the rules are compiled.
    fileprivate func authorize(_ access: Access) throws {
        try access.require(tenant: tenantID)
        try BatchOperationKind.migrate.authorize(access)
        try access.require(.updateInstance, on: processID)
    }
}

/// Migrates some instances of one group and rolls everything back. Without instances it only compiles the rules.
package struct RehearseRuleMigration: EngineCommand, FieldCoded {
    package static let number: UInt16 = 2_602
    package static let name = "REHEARSE_MIGRATION"
    package static let blank = Self(MigrationRequest(), instances: [])
    package static let instanceLimit = 100

    private var request: MigrationRequest
    private var instances: [Key]

    package init(_ request: MigrationRequest, instances: [Key]) {
        self.request = request
        self.instances = instances
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try request.fields(&visitor)
        try visitor.packed("processInstanceKeys", &instances)
        try visitor.field("accept", &request.accepted, since: 6)
    }

    package var tenantID: String { request.tenantID }
    package var place: CommandPlace { instances.first.map { .keeper(of: $0) } ?? .group(group) }
    package var culprit: Culprit { .command(.command, name: "a dry run for '\(request.processID)'") }

    package func authorize(_ access: Access, in state: any GroupState) throws { try request.authorize(access) }

    /// - Throws: `Rehearsal`, always, unless the rules are refused.
    package func execute(in execution: Execution, as id: RequestID) throws -> Answer? {
        let migration = RuleMigrationRecord(request: request, rules: try execution.ruleMigrations.compile(request))
        var forecast = MigrationForecast(targets: migration.rules.map(\.definitionKey))
        let limits = execution.environment.limits
        for key in instances.prefix(Self.instanceLimit) {
            var verdict = MigrationVerdict(key: key)
            do {
                verdict = try execution.ruleMigrations.match(key, by: migration)
                verdict = try execution.ruleMigrations.migrate(verdict, by: migration)
            } catch let rejection as Rejection {
                verdict = verdict.with(.inconsistent, rejection.reason)
            }
            verdict.message = verdict.message.map { String($0.prefix(limits.batchErrorLength)) }
            forecast.verdicts.append(verdict)
            // The caller asks again for the rest.
            if execution.expressionSteps > limits.expressionStepsPerCommand { break }
        }
        throw Rehearsal(.content(forecast), work: max(1, forecast.verdicts.count))
    }
}

package struct MigrationVerdict: FieldCoded, Hashable, Sendable {
    package static let blank = Self()

    package var key = Key(0)
    package var outcome = MigrationOutcome.unmatched
    /// The position of the first rule that matches.
    package var rule: Int32?
    /// Why it has failed, what was wrong with a condition, or the warnings of the check, a line each.
    package var message: String?

    func with(_ outcome: MigrationOutcome, _ message: String?) -> Self {
        Self(key: key, outcome: outcome, rule: rule, message: message)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("outcome", &outcome)
        try visitor.field("rule", &rule)
        try visitor.field("message", &message)
    }
}

package struct MigrationForecast: AnswerKind, FieldCoded {
    package static let number: UInt16 = 2_600
    package static let blank = Self()

    /// The definition that each rule migrates to.
    package var targets: [Key] = []
    package var verdicts: [MigrationVerdict] = []

    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("targets", &targets)
        try visitor.packed("verdicts", &verdicts)
    }
}
