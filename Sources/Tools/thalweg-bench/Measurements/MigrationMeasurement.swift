/// Migrates waiting instances on an idle server, then back again under full load.
struct MigrationMeasurement {
    let load: InstanceLoad.Settings
    let instances: Int
    let model: Model
    let server: ServerProcess

    func run(_ report: inout Report) throws {
        guard let task = self.model.taskID else { throw BenchError("Expected a service task, but found none") }
        let port = self.server.port
        let waiting = self.model.copy(named: "source")
        let definitionKey = try self.model.deploy(SequentialClient(port: port))
        let source = try waiting.deploy(SequentialClient(port: port))
        let target = try self.model.copy(named: "target").deploy(SequentialClient(port: port))
        _ = try Creation(count: self.instances, clients: self.load.clients).run(waiting, port: port)

        Progress.line("migrating \(self.instances) instances on the idle server")
        let idleSeconds = try BatchMigration(from: source, to: target, task: task, port: port).finish()
        try self.requireAll(at: target)
        var keys: [Int64] = []
        Progress.line("the load alone")
        let before = try self.turn(self.load, &keys) { false }
        Progress.line("the load beside the migration")
        let migration = BatchMigration(from: target, to: source, task: task, port: port)
        let beside = try self.turn(self.load.limited(to: .max), &keys) { migration.isOver }
        let busySeconds = try migration.finish()
        try self.requireAll(at: source)
        Progress.line("the load alone again")
        let after = try self.turn(self.load, &keys) { false }
        try Verification(client: SequentialClient(port: port)).requireCompleted(keys, definitionKey: definitionKey)

        var rate = Measurement(
            id: "migration.rate",
            title: "\(self.instances) instances migrated, idle server",
            value: Double(self.instances) / idleSeconds,
            unit: .perSecond
        )
        rate.add("beside the full load", Double(self.instances) / busySeconds, .perSecond)
        report.add(rate)
        let alone = (before.rate + after.rate) / 2
        var cost = Measurement(
            id: "migration.cost",
            title: "what the migration costs the load",
            value: (1 - beside.rate / alone) * 100,
            unit: .percent
        )
        for (name, result) in [("before", before), ("beside it", beside), ("after", after)] {
            cost.add(name, result.rate, .perSecond)
            cost.add("create \(name)", result.creation)
        }
        report.add(cost)
    }

    /// - Parameter keys: receives the keys of the created instances.
    private func turn(
        _ settings: InstanceLoad.Settings,
        _ keys: inout [Int64],
        until isOver: () -> Bool
    ) throws -> InstanceLoad.Result {
        let load = try InstanceLoad(settings, model: self.model, server: self.server)
        let result = try load.run(until: isOver)
        keys += load.instanceKeys
        return result
    }

    private func requireAll(at definitionKey: String) throws {
        let found = try Verification(client: SequentialClient(port: self.server.port))
            .keys(definitionKey: definitionKey, state: "ACTIVE")
        guard found.count == self.instances else {
            throw BenchError("Expected \(self.instances) migrated instances, but found \(found.count)")
        }
    }
}
