import JSON
import JobKit
import JobSchema
import Rows

/// Sends the rows of `transform` to an HTTP server, as lists in JSON.
///
/// The server cannot commit the job's progress, so the cluster keeps it, a little behind. Batches that are sent again
/// have the same idempotency keys.
struct BatchSender {
    private struct Batch {
        var body: [UInt8]
        /// Only if responses are judged: each row as it is sent, and where it is in the source.
        var rows: [JSONValue] = []
        var origins: [(number: Int, line: Int, input: Row?)] = []
    }

    private static let defaultBatchSize = 1_000
    private static let batchBytes = 8 << 20
    /// In milliseconds. Each checkpoint is an entry in the cluster's log.
    private static let checkpointInterval: Int64 = 1_000

    private let request: JobArguments
    private let context: JobContext
    private let batchSize: Int
    private let refusals: Refusals?
    /// The text before and after the rows.
    private let frame: (start: [UInt8], end: [UInt8])

    init(_ to: JobArguments, variables: JSONValue?, _ context: JobContext) throws {
        var request = JSONObject()
        for name in ["url", "connection", "headers"] { request.set(name, to[name] ?? .null) }
        request.set("method", to["method"] ?? .string("POST"))
        request.set("body", .array([]))
        self.request = try JobArguments(.object(request), declared: HTTPJob.declaration.arguments, path: "with.to")
        self.context = context
        batchSize = try to.integer("batchSize") ?? Self.defaultBatchSize
        refusals = try to.text("refused").map { try Refusals($0, variables: variables, context) }
        let names = (try to.text("items") ?? "").split(separator: ".").map { JSONValue.string(String($0)).serialized() }
        let start = names.map { "{\(String(decoding: $0, as: UTF8.self)):" }.joined() + "["
        frame = (Array(start.utf8), Array(("]" + String(repeating: "}", count: names.count)).utf8))
        if let name = try to.text("connection") { context.attempt.use(try context.attempt.connection(named: name)) }
    }

    /// Blocks.
    ///
    /// - Parameter open: starts the flow from its first row. No earlier flow is left when it is called.
    func run(from checkpoint: JSONValue, _ open: () throws -> RowFlow) throws -> RowFlow {
        var written = RowFlow.Position(checkpoint).written
        do {
            return try send(from: checkpoint, open, written: &written)
        } catch let failure as JobFailure {
            throw failure.stating(written: written)
        }
    }

    private func send(from checkpoint: JSONValue, _ open: () throws -> RowFlow, written: inout Int) throws -> RowFlow {
        let (attempt, cluster) = (context.attempt, try context.cluster)
        let job = try attempt.wait { [request, context] in try await HTTPJob(request, context) }
        let flow = try resumed(at: checkpoint, open) ?? restarted(open)
        var unjudged = flow.position.read == 0 ? 0 : checkpoint.objectValue?["unjudged"]?.int64Value ?? 0
        // A checkpoint has no room for reasons, so the next attempt must hear them again for its rejects file.
        var maySave = true
        var (unsaved, savedAt): (JSONValue?, Int64) = (nil, Attempt.now)
        func save() {
            guard let value = exchange(&unsaved, with: nil) else { return }
            // Without it, the next attempt only repeats more batches.
            _ = try? attempt.wait { try await cluster.checkpoint(saving: value) }
            savedAt = Attempt.now
        }
        defer { save() }
        while case let first = flow.position.read + 1, let batch = try nextBatch(of: flow) {
            try attempt.checkWarnings(hasMoreRows: true)
            // If the source has changed, the server must not take other rows for a batch that it has seen.
            let key = "\(attempt.idempotencyKey)/\(first)-\(String(flow.takeBatchChecksum(), radix: 16))"
            let answer = try attempt.wait { [body = batch.body, needsBody = refusals != nil] in
                try await job.deliver(body, idempotencyKey: key, needsBody: needsBody)
            }
            if let reasons = try refusals?.find(in: answer, to: batch.rows) {
                try refuse(reasons, of: batch, in: flow)
                if flow.rejects != nil, !reasons.isEmpty { maySave = false }
            } else if answer["status"]?.int64Value == 207 {
                unjudged += 1
                if unjudged == 1 { noteUnjudged(answer, rows: first...flow.position.read) }
            }
            written = flow.position.written
            // A strict job sends no further batch.
            if unjudged > 0, attempt.stops(at: .multiStatus) { try warn(unjudged: unjudged) }
            guard maySave else { continue }
            var progress = flow.position.json
            if unjudged > 0 { progress.set("unjudged", .int(unjudged)) }
            unsaved = .object(progress)
            if Attempt.now - savedAt >= Self.checkpointInterval { save() }
        }
        if unjudged > 0 { try warn(unjudged: unjudged) }
        return flow
    }

    private func warn(unjudged: Int64) throws {
        context.attempt.warn(
            "\(unjudged) of the responses had the status 207, so the server may have refused rows that count as "
                + "written. Set 'to.refused' to find them.",
            as: .multiStatus
        )
        try context.attempt.checkWarnings(hasMoreRows: true)
    }

    private func refuse(_ reasons: [Int: String], of batch: Batch, in flow: RowFlow) throws {
        for (place, reason) in reasons.sorted(by: { $0.key < $1.key }) {
            let (number, line, input) = batch.origins[place]
            try flow.refuse(input, reason: RowFault(reason).describe(row: number, line: line))
        }
    }

    private func noteUnjudged(_ answer: JSONObject, rows: ClosedRange<Int>) {
        let body = context.attempt.secrets.masked(String(decoding: answer["body"]?.contentBytes ?? [], as: UTF8.self))
        context.attempt.note(
            "Rows \(rows.lowerBound) to \(rows.upperBound) were answered with 207: \(body.prefix(500))"
        )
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
    private func nextBatch(of flow: RowFlow) throws -> Batch? {
        var batch = Batch(body: frame.start)
        var count = 0
        func add(_ row: Row) {
            let json = row.json
            if count > 0 { batch.body.append(UInt8(ascii: ",")) }
            batch.body += json.serialized()
            count += 1
            guard refusals != nil else { return }
            batch.rows.append(json)
            let input = flow.rejects == nil ? nil : flow.input.duplicate()
            batch.origins.append((flow.source.position, flow.input.line, input))
        }
        while count < batchSize, batch.body.count < Self.batchBytes, try flow.next(add) {}
        batch.body += frame.end
        return count == 0 ? nil : batch
    }
}
