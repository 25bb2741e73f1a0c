import BPMNModel
import Basics
import FEEL
import JSON
import Records

/// A job-based user task is a job and a user task with the same key. A worker or a person may finish it, and either
/// ends both.
extension UserTasks {
    /// Shows a new job in the inbox.
    func create(for job: JobRecord, name: String?) throws {
        try emit(UserTaskCreated(UserTaskRecord(job, name: name, zones: environment.timeZoneRules)))
    }

    /// A worker has completed the job.
    func close(completed job: JobRecord) throws {
        guard var task = try state.userTask(job.key), !task.state.isFinal else { return }
        (task.state, task.completedAt) = (.completed, now)
        task.completedBy = transaction.caller
        try emit(UserTaskChanged(task))
    }

    /// A person completes the task. Does nothing for a native one.
    func closeJob(of task: UserTaskRecord, at active: ActiveElement) throws {
        guard active.element.userTask == nil else { return }
        guard active.record.incidentKey == nil else {
            throw Rejection(.invalidState, "The job of user task \(task.key) has an incident. Resolve it first")
        }
        try emit(JobEnded(key: task.key, state: .completed, time: now))
    }
}

extension UserTaskRecord {
    /// Shows the jobs that waited for a worker before level 3, as many as fit into the migration's log entry.
    static let migration = Migration(level: 3, "show the waiting job-based user tasks in the inbox") { transaction in
        let state = transaction.state
        let zones = try transaction.runtime(Engine.self).environment.timeZoneRules
        let tenantIDs = Set(try state.rows(DefinitionRecord.self).scan(limit: .max).map(\.tenantID)).sorted()
        var room = 2 << 20
        for job in try state.activatableJobs(type: "io.camunda.zeebe:userTask", tenantIDs: tenantIDs, limit: 10_000) {
            guard let element = try state.elementInstance(job.elementInstanceKey), element.kind == .userTask,
                job.role == .element
            else { continue }
            // The settings in its headers are stored twice.
            room -= 128 + 2 * job.headers.count + job.elementID.utf8.count + (element.name?.utf8.count ?? 0)
            guard room >= 0 else { return }
            try transaction.emit(UserTaskCreated(UserTaskRecord(job, name: element.name, zones: zones)))
        }
    }

    /// Takes its settings from the headers that workers read.
    fileprivate init(_ job: JobRecord, name: String?, zones: any TimeZoneRules) {
        let headers = (try? JSONParser.parse(job.headers))?.objectValue
        func text(_ name: String) -> String? {
            headers?["io.camunda.zeebe:" + name]?.stringValue.flatMap { $0.isEmpty ? nil : $0 }
        }
        func names(_ name: String) -> [String] {
            text(name).flatMap { try? JSONParser.parse($0) }?.arrayValue?.compactMap(\.stringValue) ?? []
        }
        func time(_ name: String) -> GroupTime? {
            let moment = text(name).flatMap { FEELDateTime(TimerDateSyntax.normalized($0)) }
            return moment?.epochMilliseconds(zones).map { GroupTime($0) }
        }
        self.init(
            key: job.key,
            processInstanceKey: job.processInstanceKey,
            elementInstanceKey: job.elementInstanceKey,
            elementID: job.elementID,
            name: name,
            assignee: text("assignee"),
            candidateUsers: names("candidateUsers"),
            candidateGroups: names("candidateGroups"),
            dueDate: time("dueDate"),
            followUpDate: time("followUpDate"),
            priority: 50,
            externalFormReference: text("formKey"),
            headers: job.headers,
            createdAt: job.createdAt,
            tenantID: job.tenantID
        )
    }
}
