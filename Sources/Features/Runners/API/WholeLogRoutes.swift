import Basics
import Gateway
import HTTPAPI
import ProcessEngine
import Runners

/// Logs that are longer than what is replicated. Nodes keep their bytes as they come
/// (`docs/internals/runners.md`).
enum WholeLogRoutes {
    private static let parts = "/thalweg/v1/job-logs/parts"

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/jobs/{jobKey}/whole-log",
            "Add compressed text to the whole log of a job",
            needs: RunnerRoutes.holder,
            audit: .job.folded,
            takes: WholeLogRequest.shape,
            note: "`frames` is Zstandard in Base64; `offset` and `length` count their text. An earlier lease will do",
            handler: append
        ),
        Route(
            .GET,
            parts,
            "List the parts of whole logs that the nodes have",
            needs: .login,
            query: ["key?": .key],
            gives: LogPartList.shape,
            note: "`key` is that of a job or an instance",
            handler: list
        ),
        Route(
            .GET,
            parts + "/{name}",
            "Get the next MiB of a part of a whole log",
            needs: .oneOf([.readInstance]),
            query: ["from?": .integer(in: positions)],
            answers: [.other("application/zstd")],
            note: "Empty at the end; `zstd -d` reads the concatenated responses",
            handler: read
        ),
        Route(
            .GET,
            parts + "/{name}/text",
            "Get a part of a whole log as text",
            needs: .oneOf([.readInstance]),
            answers: [.other("text/plain")],
            note: "Ends with a note after about \(textBytes >> 20) MiB",
            handler: text
        ),
    ]

    private static let positions = WholeLogRequest.positions
    /// With one more frame, it still passes through a node of the fleet.
    private static let textBytes = 24 << 20

    private static func gateway(_ call: Call) throws(Problem) -> any JobLogGateway {
        guard let logs = call.services[(any JobLogGateway).self] else { throw .unsupported("Keeping whole logs") }
        return logs
    }

    private static func mayRead(_ part: JobLogPart, _ call: Call) -> Bool {
        call.access.map { $0.tenants.contains(part.tenantID) && $0.allows(.readInstance, on: part.processID) } ?? true
    }

    @Sendable
    private static func append(_ call: Call) async throws -> Response {
        let object = try call.object()
        let claim = try await call.claim(in: object, mayBeOver: true)
        let body = try WholeLogRequest(request: object)
        var place = JobLogPart()
        (place.jobKey, place.attempt) = (try call.key("jobKey").rawValue, Int64(claim.attempt))
        (place.instanceKey, place.rootInstanceKey) = (claim.processInstanceKey.rawValue, claim.rootInstanceKey.rawValue)
        (place.processID, place.elementID, place.tenantID) = (claim.processID, claim.elementID, claim.tenantID)
        place.offset = body.offset
        guard let frames = Base64.decode(padded: body.frames) else {
            throw Problem.invalid("'frames' is not valid Base64")
        }
        do {
            try await gateway(call).append(frames, at: place, length: body.length)
        } catch let refusal as JobLogRefusal {
            throw Problem(status: 409, title: "INVALID_STATE", detail: refusal.reason)
        }
        return .done()
    }

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        try call.checkQuery(["key"])
        let key = try call.queryValues("key").first.map { try Call.key($0, name: "key").rawValue }
        let (found, silent) = try await gateway(call).parts(of: key)
        let items = found.filter { mayRead($0, call) }
            .sorted { ($0.jobKey, $0.attempt, $0.offset, $0.node) < ($1.jobKey, $1.attempt, $1.offset, $1.node) }
            .map { part in
                ListedLogPart(
                    name: part.name,
                    nodeID: Int64(clamping: part.node),
                    jobKey: "\(part.jobKey)",
                    attempt: part.attempt,
                    offset: part.offset,
                    instanceKey: "\(part.instanceKey)",
                    processID: part.processID,
                    elementID: part.elementID,
                    tenantID: part.tenantID
                )
            }
        return .message(LogPartList(list: CountedList(items), silentNodes: silent.map { Int64(clamping: $0) }))
    }

    @Sendable
    private static func read(_ call: Call) async throws -> Response {
        try call.checkQuery(["from"])
        let given = call.queryValues("from").first ?? "0"
        guard let start = Int64(given), positions.contains(start) else {
            throw Problem.invalid("'from' must be a number of bytes, not \(Problem.quoted(given))")
        }
        return .bytes(try await bytes(from: start, call), contentType: "application/zstd")
    }

    @Sendable
    private static func text(_ call: Call) async throws -> Response {
        var (frames, body, start, count) = (FrameStream(), call.spooledBody(), Int64(0), 0)
        while count < textBytes, !frames.isDamaged {
            let more = try await bytes(from: start, call)
            if more.isEmpty { break }
            start += Int64(more.count)
            frames.add(more)
            var text: [UInt8] = []
            while count < textBytes, let frame = frames.next() {
                (text, count) = (text + frame, count + frame.count)
                if text.count >= 1 << 20 { try await body.add(exchange(&text, with: []), inFront: false) }
            }
            if count >= textBytes { text += Array("\n-- For the rest, use 'thalweg logs --whole'.\n".utf8) }
            if !text.isEmpty { try await body.add(text, inFront: false) }
        }
        let mediaType = "text/plain; charset=utf-8"
        guard !body.isEmpty else { return .bytes([], contentType: mediaType) }
        return Response(status: 200, contentType: mediaType, spooled: body)
    }

    /// The next bytes of the part in the path; none at its end.
    private static func bytes(from start: Int64, _ call: Call) async throws -> [UInt8] {
        let name = String(call.parameter)
        let missing = Problem.notFound("The log has no part \(Problem.quoted(name))")
        guard let node = UInt64(name.prefix { $0 != "-" }) else { throw missing }
        let logs = try gateway(call)
        let found = try await Call.asking(node) { try await logs.read(name, of: node, from: start) }
        guard let found, mayRead(found.part, call) else { throw missing }
        return found.bytes
    }
}
