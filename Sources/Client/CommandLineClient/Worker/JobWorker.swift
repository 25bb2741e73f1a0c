import JSON

/// What a worker does with each job.
package protocol JobWork: Sendable {
    func outcome(of job: ActivatedJob) async -> JobOutcome
    /// The outcome to report instead of one that the server rejects.
    func failure(of job: ActivatedJob, refusedBecause reason: String) -> JobOutcome
}

/// The driver of a ``WorkerState``: polls the server, runs the work, and reports its outcomes.
package struct JobWorker: Sendable {
    /// How long the server may hold a poll open when there is no job.
    static let longPoll: Duration = .seconds(10)
    /// How long after the activation's end a report is retried while the server does not respond.
    static let reportingLimit: Duration = .seconds(30)

    let connection: ServerConnection
    let query: JobQuery
    let settings: WorkerState.Settings
    let work: any JobWork
    /// The clock, in milliseconds, that stamps each job with the time of its poll.
    let now: @Sendable () -> Int64
    /// Called for each job that has ended.
    let onReport: @Sendable (JobReport) throws -> Void
    /// Called with notes for the user.
    let onNote: @Sendable (WorkerState.Note) -> Void
    /// While this is true, no further poll is sent.
    package var isPaused: @Sendable () -> Bool = { false }

    package init(
        connection: ServerConnection,
        query: JobQuery,
        settings: WorkerState.Settings,
        work: any JobWork,
        now: @escaping @Sendable () -> Int64 = { 0 },
        onReport: @escaping @Sendable (JobReport) throws -> Void,
        onNote: @escaping @Sendable (WorkerState.Note) -> Void
    ) {
        self.connection = connection
        self.query = query
        self.settings = settings
        self.work = work
        self.now = now
        self.onReport = onReport
        self.onNote = onNote
    }

    /// Works until the state decides to end; returns what was done. `interrupts` yields once per signal.
    package func run(interrupts: AsyncStream<Int32>) async throws -> (tally: WorkerState.Tally, failure: ClientFailure?)
    {
        let (inputs, feed) = AsyncStream.makeStream(of: WorkerState.Input.self)
        // Any other kind of group would hold on to every task that has ended.
        return try await withThrowingDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            group.addTask {
                for await _ in interrupts { feed.yield(.interrupted) }
            }
            var state = WorkerState(settings: self.settings)
            var pollCancellation: AsyncStream<Void>.Continuation?
            feed.yield(.started)
            for await input in inputs {
                if case .ended(let report) = input { try self.onReport(report) }
                for action in state.step(input) {
                    switch action {
                    case .poll(let count, let isLong):
                        let (cancelled, cancellation) = AsyncStream.makeStream(of: Void.self)
                        pollCancellation = cancellation
                        group.addTask {
                            guard let result = await self.poll(count, isLong: isLong, until: cancelled) else { return }
                            feed.yield(result)
                        }
                    case .cancelPoll: pollCancellation?.finish()
                    case .run(let job): group.addTask { feed.yield(.ended(await self.finish(job))) }
                    case .handBack(let job): group.addTask { await self.handBack(job) }
                    case .wait(let duration):
                        group.addTask {
                            try? await Task.sleep(for: duration)
                            feed.yield(.waited)
                        }
                    case .report(let note): self.onNote(note)
                    case .killAll: group.cancelAll()
                    case .finish(let failure): return (state.tally, failure)
                    }
                }
            }
            return (state.tally, nil)
        }
    }

    /// The poll's result, or nil when `cancellation` ended first.
    private func poll(_ count: Int, isLong: Bool, until cancellation: AsyncStream<Void>) async -> WorkerState.Input? {
        await withTaskGroup(of: WorkerState.Input?.self) { race in
            race.addTask { await self.poll(count, isLong: isLong) }
            race.addTask {
                for await _ in cancellation {}
                return nil
            }
            let first = await race.next() ?? nil
            race.cancelAll()
            return first
        }
    }

    private func poll(_ count: Int, isLong: Bool) async -> WorkerState.Input? {
        while self.isPaused() {
            guard (try? await Task.sleep(for: .milliseconds(200))) != nil else { return nil }
        }
        // The worker must assume that a lease starts with its poll, so the poll must leave most of it.
        let wait = min(Self.longPoll, self.query.lease.map { $0 / 3 } ?? Self.longPoll)
        let request = APIRequest.activateJobs(self.query, count: count, longPoll: isLong ? wait : nil)
        let askedAt = self.now()
        do {
            let response = try await self.connection.exchange(request)
            switch ResponseOutcome(response, to: request) {
            case .success: return .polled(ActivatedJob.list(try response.document(), askedAt: askedAt))
            case .retry(let failure): throw failure
            // No jobs within the server's own limit is no error for a worker.
            case .failure where response.status == 504 || response.status == 408: return .polled([])
            case .failure(let failure): throw failure
            }
        } catch let failure as ClientFailure {
            if ReportPolicy.isPassing(failure) {
                return .pollFailed(failure.message, jitter: Double.random(in: 0..<1))
            }
            return .pollRefused(failure)
        } catch {
            return nil
        }
    }

    /// Runs the work and reports its outcome.
    private func finish(_ job: ActivatedJob) async -> JobReport {
        let start = ContinuousClock.now
        var outcome = await self.work.outcome(of: job)
        let (elapsed, isAbandoned) = (ContinuousClock.now - start, Task.isCancelled)
        // A lease was extended for as long as the work took.
        let deadline = (self.query.lease == nil ? start : .now) + self.query.activationTimeout + Self.reportingLimit
        var failure = await self.report(&outcome, of: job, until: deadline)
        if isAbandoned { failure = failure ?? "the worker was ended" }
        return JobReport(jobKey: job.key, outcome: outcome, reportFailure: failure, elapsed: elapsed)
    }

    /// Retries the report until the server accepts or rejects it, or the deadline passes. Returns the reason for a
    /// failure.
    private func report(
        _ outcome: inout JobOutcome,
        of job: ActivatedJob,
        until deadline: ContinuousClock.Instant
    ) async -> String? {
        var attempt = 1
        var isUncertain = false
        while true {
            let request = APIRequest.report(outcome, for: job)
            let policy: ReportPolicy
            do {
                let response = try await self.connection.exchange(request)
                // A job that is gone need not be given back.
                if case .released = outcome, response.status == 404 { return nil }
                policy = ReportPolicy.next(after: response, to: request, isUncertain: isUncertain)
            } catch let failure as ClientFailure {
                policy = ReportPolicy.next(after: failure, isUncertain: isUncertain)
            } catch {
                return "the worker was ended"
            }
            switch policy {
            case .done: return nil
            case .giveUp(let reason): return reason
            case .reportRefusal(let reason):
                if case .failed = outcome { return reason }
                outcome = self.work.failure(of: job, refusedBecause: reason)
                continue
            case .again(let isNowUncertain): isUncertain = isNowUncertain
            }
            guard ContinuousClock.now < deadline else { return "the server could not be reached in time" }
            let wait = RetryDelay.worker.wait(after: attempt, jitter: Double.random(in: 0..<1))
            attempt += 1
            guard (try? await Task.sleep(for: wait)) != nil else { return "the worker was ended" }
        }
    }

    /// Returns a job with all its retries. If that fails, its activation expires.
    private func handBack(_ job: ActivatedJob) async {
        let outcome = JobOutcome.failed(
            retries: job.retries,
            message: "handed back: the worker was ending",
            backoff: .zero
        )
        _ = try? await self.connection.exchange(.report(outcome, for: job))
    }
}
