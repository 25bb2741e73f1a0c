import JSON
import JobKit
import JobSchema
import Rows

/// Sends the rows of `transform` to an HTTP server, as lists in JSON.
///
/// The server cannot commit the job's progress, so the cluster keeps it, a little behind. Batches that are sent again
/// have the same idempotency keys.
struct BatchSender {
    private static let defaultBatchSize = 1_000
    private static let batchBytes = 8 << 20
    /// In milliseconds. Each checkpoint is an entry in the cluster's log.
    private static let checkpointInterval: Int64 = 1_000

    private let request: JobArguments
    private let context: JobContext
    private let batchSize: Int
    /// The text before and after the rows.
    private let frame: (start: [UInt8], end: [UInt8])

    init(_ to: JobArguments, _ context: JobContext) throws {
        var request = JSONObject()
        for name in ["url", "connection", "headers"] { request.set(name, to[name] ?? .null) }
        request.set("method", to["method"] ?? .string("POST"))
        request.set("body", .array([]))
        self.request = try JobArguments(.object(request), declared: HTTPJob.declaration.arguments, path: "with.to")
        self.context = context
        batchSize = try to.integer("batchSize") ?? Self.defaultBatchSize
        let names = (try to.text("items") ?? "").split(separator: ".").map { JSONValue.string(String($0)).serialized() }
        let start = names.map { "{\(String(decoding: $0, as: UTF8.self)):" }.joined() + "["
        frame = (Array(start.utf8), Array(("]" + String(repeating: "}", count: names.count)).utf8))
        if let name = try to.text("connection") { context.attempt.use(try context.attempt.connection(named: name)) }
    }

    /// Blocks.
    ///
    /// - Parameter open: starts the flow from its first row. No earlier flow is left when it is called.
    func run(from checkpoint: JSONValue, _ open: () throws -> RowFlow) throws -> RowFlow {
        let (attempt, cluster) = (context.attempt, try context.cluster)
        let job = try attempt.wait { [request, context] in try await HTTPJob(request, context) }
        let flow = try resumed(at: checkpoint, open) ?? restarted(open)
        var (unsaved, savedAt): (JSONValue?, Int64) = (nil, Attempt.now)
        func save() {
            guard let value = exchange(&unsaved, with: nil) else { return }
            // Without it, the next attempt only repeats more batches.
            _ = try? attempt.wait { try await cluster.checkpoint(saving: value) }
            savedAt = Attempt.now
        }
        defer { save() }
        while case let first = flow.position.read + 1, let body = try nextBody(of: flow) {
            // If the source has changed, the server must not take other rows for a batch that it has seen.
            let key = "\(attempt.idempotencyKey)/\(first)-\(String(flow.takeBatchChecksum(), radix: 16))"
            try attempt.wait { try await job.deliver(body, idempotencyKey: key) }
            unsaved = .object(flow.position.json)
            if Attempt.now - savedAt >= Self.checkpointInterval { save() }
        }
        return flow
    }

    private func resumed(at checkpoint: JSONValue, _ open: () throws -> RowFlow) throws -> RowFlow? {
        let flow = try open()
        return try flow.resume(at: RowFlow.Position(checkpoint)) ? flow : nil
    }

    private func restarted(_ open: () throws -> RowFlow) throws -> RowFlow {
        context.attempt.note("The rows or their decision have changed since the last attempt. Starting again.")
        let flow = try open()
        _ = try flow.resume(at: RowFlow.Position(.null))
        return flow
    }

    /// Nil after the last row.
    private func nextBody(of flow: RowFlow) throws -> [UInt8]? {
        var (body, count) = (frame.start, 0)
        func add(_ row: Row) {
            if count > 0 { body.append(UInt8(ascii: ",")) }
            body += row.json.serialized()
            count += 1
        }
        while count < batchSize, body.count < Self.batchBytes, try flow.next(add) {}
        return count == 0 ? nil : body + frame.end
    }
}
