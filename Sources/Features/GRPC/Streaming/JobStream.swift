import GRPCMessages
import Gateway
import HTTPAPI
import HTTPMessages
import ProcessEngine

/// Pushes jobs to a worker, by long polls that this node makes for it. Flow control alone would let a client's buffers
/// take thousands of jobs, so a stream also stops while its worker has `size` unfinished ones.
struct JobStream {
    /// Jobs of one activation. They wait here while the client does not read.
    private static let batchSize = 32
    /// Jobs are written together up to about this size.
    private static let partBytes = 32 << 10
    private static let pollMilliseconds: Int64 = 60_000
    /// How long a stream outlasts failing activations, as during an election, before its worker must look elsewhere.
    private static let patience = Duration.seconds(30)
    private static let retryPause = Duration.milliseconds(250)
    /// The pause between checks of a full window. It grows while nothing changes.
    private static let checkPauses = Duration.milliseconds(20)...Duration.seconds(1)

    private var request = ZeebeActivateJobsRequest()
    private var headers: HeaderList
    private let size: Int
    private let call: GRPCCall

    init(_ request: ZeebeStreamJobsRequest, size: Int, call: GRPCCall) {
        self.size = size
        self.call = call
        self.headers = call.headers
        // Every activation would get the first one's jobs.
        self.headers.remove(name: "idempotency-key")
        self.request.type = request.type
        self.request.worker = request.worker
        self.request.timeout = request.timeout
        self.request.fetchVariable = request.fetchVariable
        self.request.tenantIds = request.tenantIds
        self.request.tenantFilter = request.tenantFilter
    }

    func run(writingTo response: ResponseStream<ZeebeJob>) async throws {
        let window = JobWindow(type: self.request.type, worker: self.request.worker, backend: self.call.stream.backend)
        self.call.windows.open(window)
        defer { self.call.windows.close(window) }
        // The first activation does not wait, so that a faulty request fails at once and with its own status.
        var isFirst = true
        var failingSince: ContinuousClock.Instant?
        while true {
            do {
                try await self.waitForRoom(in: window)
                try await self.push(window, waiting: isFirst ? -1 : Self.pollMilliseconds, to: response)
                (isFirst, failingSince) = (false, nil)
            } catch let error as CallError {
                try self.call.checkInterruption()
                let since = failingSince ?? .now
                failingSince = since
                let mayPass = [.resourceExhausted, .unavailable, .deadlineExceeded].contains(error.code)
                if isFirst, !mayPass { throw error }
                // Workers open a new stream after this status, with a new token if theirs has expired.
                guard mayPass, .now - since < Self.patience else {
                    throw CallError(.unavailable, error.message)
                }
                try? await Task.sleep(for: Self.retryPause)
            }
        }
    }

    private func push(_ window: JobWindow, waiting milliseconds: Int64, to response: ResponseStream<ZeebeJob>)
        async throws
    {
        try self.call.checkInterruption()
        var request = self.request
        request.maxJobsToActivate = Int32(max(1, min(Self.batchSize, self.size - window.count)))
        request.requestTimeout = milliseconds
        let batch = try await JobBatch(activating: request, for: self.call, headers: self.headers)
        try await batch.deliver(inPartsOf: Self.partBytes) { jobs, _ in
            for job in jobs { window.add(job) }
            try await response.write(jobs.map(\.message))
        }
    }

    private func waitForRoom(in window: JobWindow) async throws {
        guard window.count >= self.size else { return }
        do throws(Problem) {
            try await self.call.stream.waiting {
                var pause = Self.checkPauses.lowerBound
                while window.count >= self.size, !Task.isCancelled {
                    await window.wait(atMost: pause, on: self.call.windows.loop)
                    if window.count >= self.size, !Task.isCancelled { await self.forgetFinished(in: window) }
                    pause = min(pause * 2, Self.checkPauses.upperBound)
                }
            }
        } catch {
            throw CallError(error)
        }
    }

    /// Finds the jobs that have ended elsewhere: over REST or another connection, by timeout or with their instance.
    private func forgetFinished(in window: JobWindow) async {
        let keys = window.keys
        let wanted = SearchFilter.compare(field: View.job.position("jobKey"), .in, values: keys.map { .integer($0) })
        let search = SearchRequest(view: .job, filter: wanted, limit: max(1, keys.count))
        guard let page = try? await self.call.stream.backend.queries.search(search, consistency: .linearizable) else {
            return
        }
        let (worker, deadline, end) = (
            View.job.position("worker"), View.job.position("deadline"), View.job.position("endTime")
        )
        let held = page.rows.filter {
            $0.values[worker] == .text(self.request.worker) && $0.values[deadline] != .null && $0.values[end] == .null
        }
        let heldKeys = Set(held.map { $0.values[0] })
        for key in keys where !heldKeys.contains(.integer(key)) { window.forget(key) }
    }
}
