/// The progress of each unfinished instance of ``TypicalProcess``, identified by its variable `Order`.
final class OpenOrders {
    /// What follows a completed task.
    enum Next {
        case task
        case message(request: [UInt8])
        case end(startTime: UInt64)
    }

    private let requests: RequestWriter
    private let processID: String
    /// Begins with the time in microseconds, so that no earlier load has used the same numbers.
    private var lastOrder = Int64(monotonicNanoseconds() / 1_000)
    private var orders: [Int64: (startTime: UInt64, tasks: Int)] = [:]
    private var ordersByJob: [Int64: Int64] = [:]

    init(_ model: Model, _ requests: RequestWriter) {
        self.requests = requests
        self.processID = model.processID
    }

    /// The request that creates the next instance.
    func open(startTime: UInt64) -> [UInt8] {
        self.lastOrder += 1
        self.orders[self.lastOrder] = (startTime, 0)
        let body = TypicalProcess.creationBody(order: self.lastOrder, processID: self.processID)
        return self.requests.post("/v2/process-instances", body)
    }

    /// The keys of the jobs in the response to an activation.
    func jobs(in body: UnsafeRawBufferPointer) throws -> [Int64] {
        let jobs = try TypicalProcess.jobs(in: body)
        for job in jobs { self.ordersByJob[job.key] = job.order }
        return jobs.map(\.key)
    }

    /// Notes that the completion of a job was acknowledged.
    func complete(job: Int64) throws -> Next {
        guard let order = self.ordersByJob.removeValue(forKey: job), var state = self.orders[order] else {
            throw BenchError("Expected job \(job) to belong to an open order, but it does not")
        }
        state.tasks += 1
        guard state.tasks < TypicalProcess.tasks else {
            self.orders[order] = nil
            return .end(startTime: state.startTime)
        }
        self.orders[order] = state
        guard state.tasks == TypicalProcess.tasksBeforeMessage else { return .task }
        return .message(request: self.requests.post("/v2/messages/publication", TypicalProcess.message(order: order)))
    }
}
