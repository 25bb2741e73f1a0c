/// Quarantines what crashed a node or ran without end, and lifts quarantines.
struct Quarantines: EnginePart, EmitsEvents, UsesIncidentResolution, UsesIncidents {
    let core: Core<Self>

    /// Keeps a subject from being executed again.
    func quarantine(_ subject: QuarantineSubject, reason: String, mark: ExecutionMark) throws {
        guard try state.quarantine(subject: subject.text) == nil else { return }
        var record = QuarantineRecord(
            subject: subject.text,
            title: try title(of: subject, mark),
            reason: reason,
            at: now,
            mark: mark
        )
        switch subject {
        case .command: record.liftedBy = try occasion(of: mark)
        case .activation: break
        case .messageExpiry(let key): guard try state.message(key) != nil else { return }
        case .continuation(let key): guard try state.continuation(key) != nil else { return }
        case .transfer(let group, let sequence):
            guard try state.lastSequence(receivedFrom: group) < sequence else { return }
        case .startTimer(let key):
            guard let timer = try state.timer(key) else { return }
            record.liftedBy = try state.definition(timer.definitionKey).map { QuarantineText.newVersion($0.processID) }
            try emit(TimerRemoved(key: key, isTriggered: false))
        case .instance(let instance, let elementInstance):
            guard let element = try quarantineElement(elementInstance, instance: instance) else { return }
            record.incidentKey = try incidents.raise(
                StepFailure(type: .unknown, message: reason),
                at: element,
                job: nil
            )
        case .tree(let root):
            guard let element = try quarantineElement(root, instance: root) else { return }
            record.incidentKey = try incidents.raise(
                StepFailure(type: .unknown, message: reason),
                at: element,
                job: nil
            )
        }
        try emit(Quarantined(record))
    }

    /// Where the incident of a quarantine shows: at the element, or, if that has ended or has an incident already, at
    /// the instance.
    private func quarantineElement(_ key: Key, instance: Key) throws -> ElementInstanceRecord? {
        if let record = try state.elementInstance(key), !record.state.isFinal, record.incidentKey == nil {
            return record
        }
        guard let record = try state.elementInstance(instance), !record.state.isFinal else { return nil }
        return record
    }

    private func title(of subject: QuarantineSubject, _ mark: ExecutionMark) throws -> String {
        switch subject {
        case .instance(let key, _): return "process instance \(key)"
        case .tree(let key): return "process instance \(key) with all that it called"
        case .startTimer(let key):
            let definition = try state.timer(key).flatMap { try state.definition($0.definitionKey) }
            return "the start timer of process '\(definition?.processID ?? "")'"
        case .activation(let type): return "the activation of jobs of type '\(type)'"
        case .transfer(let group, let sequence): return "transfer \(sequence) of group \(group)"
        case .messageExpiry(let key): return "the end of the buffered message \(key)"
        case .continuation(let key): return "the steps \(key), which hand out messages or signals"
        case .command(let hash):
            switch mark.kind {
            case .start: return "this start of process '\(try processID(of: mark) ?? mark.name)'"
            case .message: return "this message '\(mark.name)'"
            case .deployment: return "this deployment of '\(mark.name)'"
            default: return "command \(hash)"
            }
        }
    }

    private func processID(of mark: ExecutionMark) throws -> String? {
        guard mark.name.hasPrefix(ExecutionMark.keyPrefix) else { return mark.name }
        guard let key = Int64(mark.name.dropFirst()) else { return nil }
        return try state.definition(Key(key))?.processID
    }

    /// The redeployment that lifts this quarantine.
    private func occasion(of mark: ExecutionMark) throws -> String? {
        switch mark.kind {
        case .start: try processID(of: mark).map { QuarantineText.newVersion($0) }
        case .message: QuarantineText.newStart(mark.name)
        default: nil
        }
    }

    /// The quarantine that an incident stands for.
    func quarantine(of incident: IncidentRecord) throws -> String? {
        let subjects: [QuarantineSubject] = [
            .instance(incident.processInstanceKey, elementInstance: incident.elementInstanceKey),
            .tree(incident.processInstanceKey),
        ]
        return try subjects.map(\.text).first { try state.quarantine(subject: $0)?.incidentKey == incident.key }
    }

    /// Lifts a quarantine at an operator's request.
    func liftQuarantine(_ subject: String) throws -> Answer {
        guard let record = try state.quarantine(subject: subject) else {
            throw Rejection(
                .notFound,
                "Nothing is quarantined under '\(subject)' in group \(group). 'thalweg quarantine list' shows what is "
                    + "quarantined"
            )
        }
        if let incident = record.incidentKey { return try incidentResolution.resolveIncident(incident) }
        if let occasion = record.liftedBy, !Quarantine.isCommand(subject) {
            // The timer is gone, and skipped work is not made up for automatically.
            throw Rejection(
                .invalidState,
                "This quarantine cannot be lifted, because what was stopped comes back only with a new version; deploy "
                    + "a new version of \(QuarantineText.words(for: occasion))"
            )
        }
        try emit(QuarantineLifted(subject: subject))
        return .done
    }
}

/// How quarantines are named and explained.
enum QuarantineText {
    private static let processPrefix = "process:"
    private static let messagePrefix = "message:"

    static func newVersion(_ processID: String) -> String { processPrefix + ExecutionMark.fitting(processID) }
    static func newStart(_ messageName: String) -> String { messagePrefix + ExecutionMark.fitting(messageName) }

    static func words(for occasion: String) -> String {
        if occasion.hasPrefix(processPrefix) { return "process '\(occasion.dropFirst(processPrefix.count))'" }
        return "a process that message '\(occasion.dropFirst(messagePrefix.count))' starts"
    }
}
