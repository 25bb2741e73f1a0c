import Basics
import HTTPAPI
import ProcessEngine

/// The credentials with which a node polls for a stream.
final class StreamLogin {
    private let call: GRPCCall
    private var token: RenewedToken?
    /// The token of the latest poll.
    private var sent: String?

    init(of call: GRPCCall) { self.call = call }

    /// Whether the worker has shown a fresher token since the latest poll began.
    var isOutdated: Bool { self.token?.field != self.sent }

    /// For the next poll.
    func headers() async -> HeaderList {
        if self.token == nil { self.token = await RenewedToken(in: self.call.headers, on: self.call.stream) }
        self.sent = self.token?.field
        var headers = self.call.headers
        // Every activation would get the first one's jobs.
        headers.remove(name: "idempotency-key")
        if let sent {
            headers.remove(name: "authorization")
            headers.add(name: "authorization", value: sent)
        }
        return headers
    }

    /// For a stream that is not polling: throws if its worker is known to have lost its permission for these jobs.
    func check(type: String) async throws(CallError) {
        let access: Access?
        do {
            access = try await self.call.stream.admit(self.headers()).access
        } catch {
            guard let problem = error as? Problem, [401, 403].contains(problem.status) else { return }
            throw CallError(problem)
        }
        let activation = Command.ActivateJobs(type: type, worker: "", timeoutMilliseconds: 1, limit: 1)
        guard activation.processIDs(for: access) == [] else { return }
        throw CallError(.permissionDenied, "The worker has lost its permission for these jobs")
    }
}
