import HTTPAPI

/// Pushes jobs to a worker, by long polls that this node makes for it. Flow control alone would let a client's buffers
/// take thousands of jobs, so a stream also stops while its worker has as many as it can finish in time.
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
    /// How often a full stream checks its worker's permission, which otherwise its polls do.
    private static let loginInterval = Duration.seconds(5)

    private var request = ZeebeActivateJobsRequest()
    private let login: StreamLogin
    private let size: Int
    private let call: GRPCCall

    init(_ request: ZeebeStreamJobsRequest, size: Int, call: GRPCCall) {
        self.size = size
        self.call = call
        self.login = StreamLogin(of: call)
        self.request.type = request.type
        self.request.worker = request.worker
        self.request.timeout = request.timeout
        self.request.fetchVariable = request.fetchVariable
        self.request.tenantIds = request.tenantIds
        self.request.tenantFilter = request.tenantFilter
    }

    func run(writingTo response: ResponseStream<ZeebeJob>) async throws {
        let pace = StreamPace(timeout: .milliseconds(max(1, self.request.timeout)), most: self.size)
        let window = JobWindow(type: self.request.type, worker: self.request.worker, pace: pace, of: self.call.stream)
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
                // The poll may have ended with its token.
                if self.login.isOutdated { failingSince = nil }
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
        request.maxJobsToActivate = Int32(max(1, min(Self.batchSize, window.room)))
        request.requestTimeout = milliseconds
        let batch = try await JobBatch(activating: request, for: self.call, headers: self.login.headers())
        try await batch.deliver(inPartsOf: Self.partBytes) { jobs, _ in
            for job in jobs { window.add(job) }
            try await response.write(jobs.map(\.message))
        }
    }

    private func waitForRoom(in window: JobWindow) async throws {
        var pause = Self.checkPauses.lowerBound
        while window.room == 0 {
            let end = ContinuousClock.now + Self.loginInterval
            do throws(Problem) {
                try await self.call.stream.waiting {
                    while window.room == 0, !Task.isCancelled, .now < end {
                        await window.wait(atMost: pause)
                        if window.room == 0, !Task.isCancelled { await window.reconcile() }
                        pause = min(pause * 2, Self.checkPauses.upperBound)
                    }
                }
            } catch {
                throw CallError(error)
            }
            try self.call.checkInterruption()
            if Task.isCancelled { return }
            if window.room == 0 { try await self.login.check(type: self.request.type) }
        }
    }
}
