import BPMNModel
import FEEL

extension Jobs {
    /// Activates an element that is done by a job worker.
    func activateJob(_ active: ActiveElement, definition: JobDefinition, chain: [Key]) throws {
        var active = active
        var job = try prepareJob(definition, for: active, chain: chain)
        let triggers = try self.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        job.key = newKey()
        try lifecycle.enterActivated(&active, waitsFor: job.key)
        try self.triggers.openTriggers(triggers, for: active)
        try create(job)
        if active.element.kind == .userTask { try userTasks.create(for: job, name: active.element.name) }
    }

    /// Evaluates a job's properties. Its key is assigned later.
    func prepareJob(_ definition: JobDefinition, for active: ActiveElement, chain: [Key]) throws -> JobRecord {
        let priority = active.model.elements[active.index].jobPriority ?? active.model.elements[0].jobPriority
        return JobRecord(
            key: Key(0),
            type: try expressions.evaluateString(definition.type, "the job type", in: active, chain: chain),
            processInstanceKey: active.instance.key,
            elementInstanceKey: active.key,
            elementID: active.element.id,
            state: .activatable,
            mark: .created,
            retries: try expressions.evaluateInteger(definition.retries, "the retries", in: active, chain: chain),
            priority: try priority.map {
                try expressions.evaluateInteger($0, "the job priority", in: active, chain: chain)
            } ?? 0,
            worker: "",
            activations: 0,
            headers: try headers(of: definition, active: active, chain: chain),
            tenantID: active.instance.record.tenantID,
            createdAt: now,
            updatedAt: now,
            role: active.record.kind == .adHocSubProcess ? .adHocSubProcess : .element
        )
    }

    /// Workers get it at once, unless its instance is suspended.
    func create(_ job: JobRecord) throws {
        guard try !instance(job.processInstanceKey).isSuspended else {
            var job = job
            job.state = .held
            return try emit(JobCreated(job))
        }
        try emit(JobCreated(job))
        release(.jobsAvailable(type: job.type, tenantID: job.tenantID))
    }

    private static let noHeaders = Array("{}".utf8)

    /// The headers that workers get, as one JSON object.
    private func headers(of definition: JobDefinition, active: ActiveElement, chain: [Key]) throws -> [UInt8] {
        if definition.headers.isEmpty, definition.settings.isEmpty { return Self.noHeaders }
        var headers = definition.headers.map { ($0.key, $0.value) }
        for setting in definition.settings {
            if let text = try text(of: setting, active: active, chain: chain) { headers.append((setting.key, text)) }
        }
        return VariableConversion.object(headers)
    }

    private func text(of setting: JobSetting, active: ActiveElement, chain: [Key]) throws -> String? {
        let what = "'\(setting.key)'"
        switch setting.form {
        case .text: return try expressions.evaluateOptionalText(setting.value, what, in: active, chain: chain)
        case .names:
            guard let names = try expressions.evaluateOptionalNames(setting.value, what, in: active, chain: chain)
            else {
                return nil
            }
            let json = VariableConversion.json(of: .list(names.map { .string($0) }))
            return String(decoding: json, as: UTF8.self)
        case .links(let links): return try linkedResources.header(of: links, for: active)
        case .date:
            return try expressions.evaluateDate(setting.value, what, in: active, chain: chain)?.dateTime.isoText
        }
    }
}
