import Basics
import JSON
import Records

extension ProcessInstanceRecord {
    /// Puts a new instance into the trace of its caller or its request, or else into one of its own.
    func traced(seed: String?, in transaction: Transaction) throws -> ProcessInstanceRecord {
        guard let seed else { return self }
        var trace = transaction.traceParent.flatMap(TraceParent.init(stored:))
        if let parentInstanceKey, let parentElementInstanceKey {
            trace = try transaction.state.processInstance(parentInstanceKey)?.trace?.span(of: parentElementInstanceKey)
        }
        var record = self
        record.traceParent = (trace ?? TraceParent(of: key, at: startedAt, seed: seed)).text
        return record
    }

    /// A job's headers as its worker gets them: in a traced instance, with the `traceparent` of the job's step.
    func headers(of job: JobRecord) -> [UInt8] {
        guard let trace, var headers = (try? JSONParser.parse(job.headers))?.objectValue, headers["traceparent"] == nil
        else { return job.headers }
        headers.set("traceparent", .string(trace.span(of: job.elementInstanceKey).text))
        return JSONValue.object(headers).serialized()
    }

    private var trace: TraceParent? { traceParent.flatMap(TraceParent.init(stored:)) }
}
