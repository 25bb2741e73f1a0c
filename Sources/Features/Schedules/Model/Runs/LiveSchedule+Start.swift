import Basics
import JSON
import StateMachine

/// What the instance of a run is started with.
extension LiveSchedule {
    /// Checks the process's own rules for a caller who starts this run.
    func authorize(_ order: StartOrder) throws {
        try transaction.runtime(Scheduler.self).engine.authorize(order, unknown: [], cancels: false, in: transaction)
    }

    /// The same for a caller who decides about runs to come. Those start unchecked.
    func authorizeLaterRuns() throws {
        guard transaction.access != nil, try definition.publication == nil else { return }
        let order = try order(for: run("", cause: .manual, at: now))
        let unknown: Set<String> = [ScheduleDefinition.runVariable, Triggers.variable]
        try transaction.runtime(Scheduler.self).engine
            .authorize(order, unknown: unknown, cancels: row.limits.cancelsOthers, in: transaction)
    }

    func order(for run: RunRecord) throws -> StartOrder {
        let definition = try self.definition
        var variables = definition.variables
        let own = try? JSONParser.parse(run.variables, limits: JSONLimits(depth: JSONLimits.deepest))
        for member in own?.objectValue?.members ?? [] {
            variables.set(member.key, member.value)
        }
        variables.set(ScheduleDefinition.runVariable, about(run, zone: definition.zone))
        return StartOrder(
            processID: row.processID,
            version: definition.version,
            tenantID: row.tenantID,
            businessID: run.runID,
            tag: StartOrder.tagPrefix + row.name,
            variables: variables.members.map { .init(name: $0.key, value: storedText(of: $0.value)) },
            startedBy: run.startedBy
        )
    }

    /// Bundles without a zone of their own take `timeZone` from here.
    private func about(_ run: RunRecord, zone name: String?) -> JSONValue {
        var about = JSONObject()
        about.set("name", .string(row.name))
        about.set("runId", .string(run.runID))
        about.set("cause", .string(run.cause.word))
        about.set("scheduledAt", .string(Zone.text(ofUTC: run.scheduledAt.seconds)))
        if let name, name != "UTC", let zone = try? transaction.runtime(Scheduler.self).zone(name) {
            about.set("scheduledAt", .string(zone.text(of: run.scheduledAt.seconds)))
            about.set("timeZone", .string(name))
        }
        return .object(about)
    }

    private func storedText(of value: JSONValue) -> [UInt8] {
        CanonicalJSON.textKeepingPoints(value.serialized()[...])
    }
}
