import JSON
import ProcessKit
import Synchronization

/// A batch operation that migrates all instances of a definition, started and watched by a thread of its own.
final class BatchMigration: Sendable {
    /// As often as an operator's tool would ask.
    private static let pollSeconds = 0.5

    private let threads = ThreadGroup()
    private let outcome = Mutex<Result<Double, any Error>?>(nil)

    /// Begins at once.
    init(from source: String, to target: String, task: String, port: UInt16) {
        let body = """
            {"filter":{"processDefinitionKey":"\(source)"},"migrationPlan":{"targetProcessDefinitionKey":"\(target)",\
            "mappingInstructions":[{"sourceElementId":"\(task)","targetElementId":"\(task)"}]}}
            """
        self.threads.start("migration") { [self] in
            let result = Result { try BatchMigration.run(body, port: port) }
            self.outcome.withLock { $0 = result }
        }
    }

    var isOver: Bool { self.outcome.withLock { $0 != nil } }

    /// Waits for the end.
    /// - Returns: the seconds from the request to the end, the search for the instances included.
    func finish() throws -> Double {
        while true {
            if let outcome = self.outcome.withLock({ $0 }) { return try outcome.get() }
            try pause(seconds: Self.pollSeconds)
        }
    }

    private static func run(_ body: String, port: UInt16) throws -> Double {
        let client = try SequentialClient(port: port)
        let start = monotonicNanoseconds()
        let answer = try client.json(client.requests.post("/v2/process-instances/migration", body))
        guard let key = answer.objectValue?["batchOperationKey"]?.stringValue else {
            throw BenchError("Expected a batch operation, but got \(answer)")
        }
        var watch = LoadMonitor(start: monotonicNanoseconds())
        while true {
            let operation = try client.json(client.requests.get("/v2/batch-operations/\(key)")).objectValue
            if operation?["endDate"]?.stringValue != nil { return (monotonicNanoseconds() - start).seconds }
            let done = Int(operation?["operationsCompletedCount"]?.int64Value ?? 0)
            try watch.check(finishedRequests: done, "\(done) migrated")
            try pause(seconds: Self.pollSeconds)
        }
    }
}
