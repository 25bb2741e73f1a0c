import ProcessEngine
import ProcessKit
import Records

/// The parts that can be measured separately.
enum EnginePart: String, CaseIterable {
    /// Many instances with one service task.
    case instances
    case conditions
    /// Multi-instance activities over a long list.
    case loops
    /// An instance with many waiting tasks.
    case cancellation
    /// Many instances, by a batch operation.
    case migration
    /// One signal for many waiting instances.
    case signal
}

/// The throughput of the engine alone: no server, no log, one thread.
struct EngineMeasurement {
    /// The time limit for one input, which blocks all others.
    static let longestMilliseconds = 50.0

    /// Instances in the measurements that make many.
    let instances: Int
    /// Lengths of the loops, in rising order.
    let loops: [Int]
    /// Short loops are repeated up to this many items, so that all measurements take about as long.
    let items: Int
    var kinds = LoopKind.allCases
    /// Whether workers begin only when a loop has made all its jobs.
    var hasBacklog = false
    /// Rounds in which the lengths take turns; the median is taken.
    var turns = 1

    func run(_ parts: [EnginePart], _ folder: TemporaryFolder, _ report: inout Report) throws {
        for part in EnginePart.allCases where parts.contains(part) {
            switch part {
            case .instances: try self.measureInstances(folder, &report)
            case .conditions: try self.measureConditions(folder, &report)
            case .loops: for kind in self.kinds { try self.measureLoops(of: kind, folder, &report) }
            case .cancellation: try self.measureCancellation(folder, &report)
            case .migration: try self.measureMigration(folder, &report)
            case .signal: try self.measureSignal(folder, &report)
            }
        }
    }

    private func engine(_ folder: TemporaryFolder) throws -> MeasuredEngine {
        let engine = try MeasuredEngine { name in
            let path = folder.newPath(name)
            try Files.makeFolder(path)
            return path
        }
        try engine.deploy(EngineModels.file)
        return engine
    }

    private func list(_ count: Int) -> [VariableDocument.Entry] {
        let list = (0..<count).map { "\($0)" }.joined(separator: ",")
        return [.init(name: "items", value: Array("[\(list)]".utf8))]
    }

    // MARK: Many instances

    private func measureInstances(_ folder: TemporaryFolder, _ report: inout Report) throws {
        let engine = try self.engine(folder)
        let work = try engine.measure {
            for _ in 0..<(self.instances / 100) {
                for _ in 0..<100 { _ = try engine.start("task") }
                try engine.workOff("work")
            }
        }
        var measurement = Measurement(
            id: "engine.events",
            title: "events, instances with one service task",
            value: Double(work.events) / work.seconds,
            unit: .perSecond
        )
        measurement.add("instances", Double(self.instances) / work.seconds, .perSecond)
        self.addDetails(work, &measurement)
        report.add(measurement)
    }

    private func measureConditions(_ folder: TemporaryFolder, _ report: inout Report) throws {
        let engine = try self.engine(folder)
        let variables: [VariableDocument.Entry] = [
            .init(name: "amount", value: Array("250".utf8)),
            .init(name: "customer", value: Array(#"{"kind":"old","name":"Ada"}"#.utf8)),
        ]
        let count = max(10, self.instances / 20)
        func microseconds(_ process: String) throws -> Double {
            let work = try engine.measure { for _ in 0..<count { _ = try engine.start(process, variables) } }
            return work.seconds * 1e6 / Double(count * EngineModels.gatewayCount)
        }
        _ = try microseconds("choices")
        let (with, without) = (try microseconds("choices"), try microseconds("passes"))
        var measurement = Measurement(
            id: "engine.condition",
            title: "a FEEL condition at a gateway, reading its variables included",
            value: (with - without) * 1_000,
            unit: .nanoseconds
        )
        measurement.add("gateway with it", with * 1_000, .nanoseconds)
        measurement.add("gateway without", without * 1_000, .nanoseconds)
        report.add(measurement)
    }

    // MARK: Loops

    private func measureLoops(of kind: LoopKind, _ folder: TemporaryFolder, _ report: inout Report) throws {
        let turns = try (0..<self.turns).map { _ in try self.loops.map { try self.run(kind, length: $0, folder) } }
        for (place, count) in self.loops.enumerated() {
            let results = turns.map { $0[place] }
            var measurement = Measurement(
                id: "engine.loop.\(kind).\(count)",
                title: "an item of a loop of \(count) \(kind.title)",
                medianOf: results.map(\.cost),
                unit: .microseconds
            )
            let middle = results.map(\.work).sorted { $0.longest < $1.longest }[results.count / 2]
            self.addDetails(middle, &measurement)
            report.add(measurement)
            self.add(middle, "engine.loop.\(kind).\(count).longest", "longest input of it", &report)
        }
        LoopKind.addGrowth(of: turns.map { $0.map(\.cost) }, id: "engine.loop.\(kind).growth", to: &report)
    }

    /// - Returns: with the microseconds for one item.
    private func run(_ kind: LoopKind, length: Int, _ folder: TemporaryFolder) throws -> (
        work: MeasuredEngine.Work, cost: Double
    ) {
        let engine = try self.engine(folder)
        let rounds = max(1, self.items / length)
        let work = try engine.measure {
            for _ in 0..<rounds {
                let key = try engine.start(kind.rawValue, self.list(length))
                if self.hasBacklog || !kind.hasJobs { try engine.proceed() }
                if kind.hasJobs { try engine.workOff("work") }
                if try engine.isActive(key) { throw BenchError("Expected a loop of \(length) items to end") }
            }
        }
        return (work, work.seconds * 1e6 / Double(length * rounds))
    }

    // MARK: Changes

    private func measureCancellation(_ folder: TemporaryFolder, _ report: inout Report) throws {
        let engine = try self.engine(folder)
        let count = self.items
        let key = try engine.start("tasks", self.list(count))
        try engine.proceed()
        let work = try engine.measure {
            try engine.send(.cancelInstance(key))
            try engine.proceed()
        }
        if try engine.isActive(key) { throw BenchError("Expected the instance to be canceled") }
        var measurement = Measurement(
            id: "engine.cancel",
            title: "canceling an instance with \(count) waiting tasks",
            value: work.seconds * 1e3,
            unit: .milliseconds
        )
        self.addDetails(work, &measurement)
        report.add(measurement)
        self.add(work, "engine.cancel.longest", "longest input of it", &report)
    }

    private func measureMigration(_ folder: TemporaryFolder, _ report: inout Report) throws {
        let engine = try self.engine(folder)
        let count = self.items
        let items = try (0..<count).map { _ in
            let key = try engine.start("task")
            return BatchItem(key, processInstanceKey: key, rootInstanceKey: key)
        }
        try engine.deploy(EngineModels.file.replacing("id=\"task\"", with: "id=\"task\" name=\"second\""))
        let target = try engine.definition("task")
        let work = try engine.measure {
            let plan = Command.CreateBatchOperation(
                .migrate,
                definitionKey: target,
                mappings: [MappingInstruction("work", to: "work")]
            )
            guard case .made(let operation, _)? = try engine.send(.createBatchOperation(plan)) else {
                throw BenchError("Expected a batch operation, but got none")
            }
            let size = Command.AddBatchItems.itemLimit
            for start in stride(from: 0, to: count, by: size) {
                let piece = Array(items[start..<min(start + size, count)])
                let isLast = start + size >= count
                try engine.send(.addBatchItems(.init(to: operation, position: Int32(start), piece, isLast: isLast)))
            }
            try engine.doDue()
        }
        guard try engine.definition(ofInstance: items[count - 1].key) == target else {
            throw BenchError("Expected the instances to be migrated")
        }
        var measurement = Measurement(
            id: "engine.migration",
            title: "\(count) instances with one task migrated by a batch operation",
            value: Double(count) / work.seconds,
            unit: .perSecond
        )
        self.addDetails(work, &measurement)
        report.add(measurement)
        self.add(work, "engine.migration.longest", "longest input of it", &report)
    }

    private func measureSignal(_ folder: TemporaryFolder, _ report: inout Report) throws {
        let engine = try self.engine(folder)
        let keys = try (0..<self.items).map { _ in try engine.start("listen") }
        let work = try engine.measure {
            try engine.send(.broadcastSignal("go", variables: VariableDocument(), tenantID: defaultTenantID))
            try engine.proceed()
        }
        if try keys.contains(where: engine.isActive) { throw BenchError("Expected the signal to reach all instances") }
        var measurement = Measurement(
            id: "engine.signal",
            title: "a signal that ends \(keys.count) waiting instances",
            value: work.seconds * 1e3,
            unit: .milliseconds
        )
        self.addDetails(work, &measurement)
        report.add(measurement)
        self.add(work, "engine.signal.longest", "longest input of it", &report)
    }

    // MARK: Numbers

    private func addDetails(_ work: MeasuredEngine.Work, _ measurement: inout Measurement) {
        measurement.add("events", Double(work.events), .count)
        measurement.add("inputs", Double(work.inputs), .count)
        measurement.add("longest input", Double(work.longest) / 1e6, .milliseconds)
        measurement.add("saves", Double(work.saves), .count)
    }

    private func add(_ work: MeasuredEngine.Work, _ id: String, _ title: String, _ report: inout Report) {
        var longest = Measurement(id: id, title: title, value: Double(work.longest) / 1e6, unit: .milliseconds)
        longest.aim = Aim(direction: .atMost, limit: Self.longestMilliseconds)
        report.add(longest)
    }
}

extension LoopKind {
    /// How much more an item of a long loop may cost than one of a short loop.
    private static let growthPercent = 10.0

    /// - Parameter turns: each has the costs of an item, by rising length of the loop.
    static func addGrowth(of turns: [[Double]], id: String, to report: inout Report) {
        guard turns.allSatisfy({ $0.count > 1 }) else { return }
        var growth = Measurement(
            id: id,
            title: "an item of the longest loop against one of the shortest",
            medianOf: turns.map { ($0[$0.count - 1] / $0[0] - 1) * 100 },
            unit: .percent
        )
        growth.aim = Aim(direction: .atMost, limit: Self.growthPercent)
        report.add(growth)
    }
}
