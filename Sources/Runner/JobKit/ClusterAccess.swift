import BuiltInJobs
import CommandLineClient
import JSON

extension APIRequest {
    /// What only the holder of a job's lease may ask for.
    static func holding(_ job: ActivatedJob, _ action: String, _ fields: JSONFields) -> APIRequest {
        var body = fields
        body["jobLeaseToken"] = job.leaseToken.map { .string($0) }
        return APIRequest(.post, "jobs", job.key, action, root: ownRoot, body: body, about: "the \(action)")
    }
}

/// The built-in jobs that are requests to the cluster itself. The cluster checks what it can check better.
struct ClusterJobs: Sendable {
    let connection: ServerConnection
    let job: ActivatedJob
    let attempt: Attempt

    func publish(_ value: JSONValue) async throws -> JSONValue {
        let with = try JobArguments(value, names: "name correlationKey variables timeToLive")
        let request = APIRequest.publish(
            name: try with.required("name"),
            correlationKey: try with.scalar("correlationKey") ?? "",
            variables: with["variables"],
            timeToLive: try Self.duration("timeToLive", in: with) ?? .zero,
            messageID: nil
        )
        return JSONValue(members: ["messageKey": .string(try await self.sendOnce(request).text("messageKey"))])
    }

    func start(_ value: JSONValue) async throws -> JSONValue {
        let with = try JobArguments(value, names: "process version variables")
        let request = APIRequest.start(
            processID: try with.required("process"),
            version: try with.integer("version", in: 1...Int(Int32.max)),
            variables: with["variables"],
            awaitTimeout: nil,
            idempotencyKey: nil
        )
        let key = try await self.sendOnce(request).text("processInstanceKey")
        return JSONValue(members: ["processInstanceKey": .string(key)])
    }

    func alarm(_ value: JSONValue) async throws -> JSONValue {
        let with = try JobArguments(value, names: "name action severity summary")
        let body = JSONFields(texts: [
            "name": try with.required("name"), "action": try with.word("action", of: "raise", "clear"),
            "severity": try with.word("severity", of: "warning", "info", "critical"),
            "summary": try with.text("summary"),
        ])
        return try await self.send(.holding(self.job, "alarm", body))
    }

    /// - Returns: nil while it is taken.
    func lock(_ value: JSONValue, timeout: Duration) async throws -> JSONValue? {
        let with = try JobArguments(value, names: "name action permits holder timeToLive")
        let (name, action) = (try with.required("name"), try with.word("action", of: "acquire", "release"))
        var body = JSONFields(texts: ["name": name, "action": action, "holder": try with.scalar("holder")])
        body["permits"] = try with.integer("permits", in: 1...1_000).map { .integer($0) }
        body["timeToLive"] = try Self.duration("timeToLive", in: with).map { .integer($0.wholeMilliseconds) }
        let answer = try await self.send(.holding(self.job, "lock", body))
        var result = JSONFields(texts: ["name": name])
        result["token"] = answer.member("token")
        if action == "release" || result["token"] != nil { return result.value }
        guard answer.member("jobAge")?.integerValue ?? 0 < timeout.wholeMilliseconds else {
            throw JobFailure("TIMEOUT", "the lock '\(name)' is still taken; see 'thalweg locks'")
        }
        return nil
    }

    /// The connection that the job's arguments name.
    func namedConnection() async throws -> Connection {
        Connection(try await self.send(.holding(self.job, "connection", JSONFields()), refusal: "CONNECTION"))
    }

    static func duration(_ name: String, in with: JobArguments) throws -> Duration? {
        guard let value = with[name] else { return nil }
        let given = value.int64Value.map(DurationArgument.init(milliseconds:))
        guard let duration = given ?? value.stringValue.flatMap(DurationArgument.init(parsing:)) else {
            throw with.mismatch(name, expected: "a duration like PT10M")
        }
        return duration.duration
    }

    /// In the job's tenant, and under a key by which the cluster knows it again in a later attempt.
    private func sendOnce(_ request: APIRequest) async throws -> JSONValue {
        var request = request.within(tenant: self.job.tenantID)
        (request.idempotencyKey, request.isForAllTenants) = ("built-in:\(self.attempt.idempotencyKey)", true)
        return try await self.send(request)
    }

    private func send(_ request: APIRequest, refusal: String = "REFUSED") async throws -> JSONValue {
        do {
            return try await self.connection.send(request)
        } catch let failure as ClientFailure {
            let isPassing = ReportPolicy.isPassing(failure)
            throw JobFailure(isPassing ? "UNAVAILABLE" : refusal, failure.message, isFinal: !isPassing)
        }
    }
}
