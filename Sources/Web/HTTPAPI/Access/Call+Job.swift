import Gateway
package import StateMachine

/// Finds the requester of the run that a job belongs to.
package protocol JobRequesters: Sendable {
    /// - Parameter kind: of built-in job that it must be, with its present lease; nil for any job and lease.
    /// - Throws: unless the caller may work on the job, and has its lease.
    func requester(ofJob key: Key, lease: String, kind: String?, _ call: Call) async throws -> Party
}

extension Call {
    /// For routes that can start an instance. If a runner sends the request for a job, what it starts has the
    /// requester of the job's run. The permissions stay the runner's.
    package func forJob(ofKind kind: String?) async throws -> Call {
        guard self.caller != nil, let field = self.request.header("Thalweg-Job"),
            let requesters = self.services[(any JobRequesters).self]
        else { return self }
        let parts = field.split(separator: " ")
        guard parts.count == 2 else {
            throw Problem.invalid("'Thalweg-Job' must be the key of a job, a space, and its lease token")
        }
        let key = try Self.key(parts[0], name: "Thalweg-Job")
        var call = self
        call.actsFor = try await requesters.requester(ofJob: key, lease: String(parts[1]), kind: kind, self)
        self.note?.setIsOfJob()
        return call
    }
}
