package import CommandLineClient
package import JSON

extension APIRequest {
    /// A request that needs the job's lease.
    package static func holding(_ job: ActivatedJob, _ action: String, _ fields: JSONFields) -> APIRequest {
        var body = fields
        body["jobLeaseToken"] = job.leaseToken.map { .string($0) }
        return APIRequest(.post, "jobs", job.key, action, root: ownRoot, body: body, about: "the \(action)")
    }
}

extension JobFailure: LocalFailure {}

/// Sends requests to the cluster on behalf of one job.
package struct ClusterAccess: Sendable {
    package let connection: ServerConnection
    package let job: ActivatedJob
    package let attempt: Attempt
    /// The time limit of the attempt.
    package let timeout: Duration
    /// Throws unless this runner is the one to use these paths for the job. Objects among them are ignored.
    package var place: @Sendable (_ paths: [String]) async throws -> Void = { _ in }
    /// Called once the job is placed, before its first effect. Throws unless it may go on.
    package var begin: @Sendable () async throws -> Void = {}

    package init(connection: ServerConnection, job: ActivatedJob, attempt: Attempt, timeout: Duration) {
        self.connection = connection.acting(for: job)
        self.job = job
        self.attempt = attempt
        self.timeout = timeout
    }

    /// A connection that the job's arguments name.
    ///
    /// - Parameter name: of the one in `from` or `to`; nil for the argument `connection`.
    package func namedConnection(_ name: String? = nil) async throws -> Connection {
        var body = JSONFields()
        body["name"] = name.map { .string($0) }
        return Connection(try await self.send(.holding(self.job, "connection", body), refusal: "CONNECTION"))
    }

    /// Reads, or first replaces, the small value that the cluster keeps for later attempts at this job.
    ///
    /// - Returns: also a name that all attempts share, and that no job of any other cluster has.
    @discardableResult
    package func checkpoint(saving value: JSONValue? = nil) async throws -> (value: JSONValue, jobName: String) {
        var body = JSONFields()
        body["checkpoint"] = value.map { .decoded($0.serialized()) }
        let request = APIRequest.holding(self.job, "checkpoint", body)
        // A lost request that arrives late would replace a newer checkpoint.
        let response = try await self.send(request, isRepeatable: value == nil).objectValue
        let stored = response?["checkpoint"]?.stringValue.flatMap { try? JSONParser.parse(Array($0.utf8)) }
        return (stored ?? .null, "job/\(self.job.key)/\(response?["createdAt"]?.scalarText ?? "")")
    }

    /// In the job's tenant, and under a key by which the cluster recognises it in a later attempt.
    package func sendOnce(_ request: APIRequest) async throws -> JSONValue {
        var request = request.within(tenant: self.job.tenantID)
        (request.idempotencyKey, request.isForAllTenants) = ("built-in:\(self.attempt.idempotencyKey)", true)
        return try await self.send(request)
    }

    /// - Parameters:
    ///   - refusal: the error code for a request that the cluster rejects.
    ///   - isRepeatable: whether it is sent again if its response is lost.
    package func send(_ request: APIRequest, refusal: String = "REFUSED", isRepeatable: Bool = true) async throws
        -> JSONValue
    {
        try await self.asJob(refusal) {
            guard isRepeatable else { return try await self.connection.send(request) }
            return try await self.attempt.repeating { try await self.connection.send(request) }
        }
    }

    /// The body of a response that is not JSON.
    package func bytes(of request: APIRequest) async throws -> [UInt8] {
        try await self.asJob("REFUSED") {
            try await self.attempt.repeating { try await self.connection.response(to: request).body }
        }
    }

    private func asJob<Result>(_ refusal: String, _ send: () async throws -> Result) async throws -> Result {
        do {
            return try await send()
        } catch let failure as ClientFailure {
            let isPassing = ReportPolicy.isPassing(failure)
            throw JobFailure(isPassing ? "UNAVAILABLE" : refusal, failure.message, isFinal: !isPassing)
        }
    }
}
