import Basics
import InstanceRecords
import JSON
import Records
import StateMachine

/// Reserves jobs for the runners at one address (`docs/internals/runners.md`). A reserved job stays activated, so it
/// keeps its place under a limit, blocks no queue, and is offered to everybody again when its deadline passes.
struct JobForwarding: EnginePart, EmitsEvents, UsesTransaction {
    let core: Core<Self>

    /// What stands for the tenant in the topic on which those runners wait. No tenant's id has a space.
    static func audience(_ tenantID: String, at address: String) -> String { "\(tenantID) \(address)" }

    func reserve(_ job: JobRecord, for address: String) throws {
        var job = job
        job.state = .activated
        job.mark = .timeoutUpdated
        job.worker = ""
        (job.reservedFor, job.beginning) = (address, nil)
        // From 15 s to 16 min, so that a lost runner is noticed soon, and a busy one's backlog is seldom routed again.
        job.deadline = now.later(by: 15_000 << Int64(min(max(0, (job.forwards ?? 0) - 1), 6)))
        job.updatedAt = now
        try emit(JobChanged(job))
        release(.jobsAvailable(type: job.type, tenantID: Self.audience(job.tenantID, at: address)))
    }

    /// Adds the jobs that are reserved for an activation's runner to the activatable ones, by priority and age.
    func adding(reservedFor command: Command.ActivateJobs, to activatable: [JobRecord], limit: Int) throws
        -> [JobRecord]
    {
        guard let own = command.runner else { return activatable }
        var found = activatable
        for tenantID in Set(command.tenantIDs).sorted() {
            let values: [IndexValue] = [.text(tenantID), .text(command.type), .text(own)]
            found += try state.rows(JobRecord.self).scan(JobRecord.reserved, values, limit: limit)
        }
        found.sort { ($1.priority, $0.key) < ($0.priority, $1.key) }
        return Array(found.prefix(limit))
    }

    /// Tells a runner which attempt it has, where its lease no longer does.
    static func headers(_ headers: [UInt8], of job: JobRecord) -> [UInt8] {
        guard job.forwards != nil, var all = (try? JSONParser.parse(headers))?.objectValue else { return headers }
        all.set("thalweg:attempt", .string("\(job.attempt(ofActivation: job.activations))"))
        return JSONValue.object(all).serialized()
    }
}
