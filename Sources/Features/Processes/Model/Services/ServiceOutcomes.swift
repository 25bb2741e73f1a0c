import BPMNModel
import Basics
import JSON
import Records
import ServiceDescriptions

/// How the wait of a service node ends: with an answer, a failure, a deadline or an operator's choice.
extension ServiceNodes {
    @discardableResult
    func change(
        _ binding: ServiceBindingRecord,
        to state: ServiceBindingState,
        note: String? = nil,
        answer: String? = nil,
        successor: String? = nil
    ) throws -> ServiceBindingRecord {
        let note = note.map { String($0.prefix(1_000)) }
        try emit(
            ServiceBindingChanged(
                key: binding.key,
                state: state,
                time: now,
                note: note,
                answer: answer,
                successor: successor
            )
        )
        var changed = binding
        (changed.state, changed.note, changed.successor) = (state, note, successor)
        return changed
    }

    private func openBinding(of active: ActiveElement) throws -> ServiceBindingRecord? {
        guard active.serviceNode != nil, let binding = try state.serviceBinding(of: active.key) else { return nil }
        return binding.state.isOpen ? binding : nil
    }

    private func closeTimer(of active: ActiveElement) throws {
        try TimerEvent.close(active.key, { $0 == active.record.elementID }, in: execution)
    }

    /// Notes that a service node was terminated.
    func cancelBinding(of active: ActiveElement) throws {
        if let binding = try openBinding(of: active) { try change(binding, to: .canceled) }
    }

    // MARK: Answers

    /// Takes the answer of a provider or broker. One that is refused leaves the job with an incident, because the
    /// provider may have done the work. With failover, that work is undone and the next provider is called.
    ///
    /// - Returns: nil for a job that has no binding.
    func completeService(_ job: JobRecord, at active: ActiveElement, with variables: VariableDocument) throws -> Answer?
    {
        guard job.role == .element, let binding = try openBinding(of: active) else { return nil }
        var (answer, result) = (String?.none, VariableDocument())
        do {
            if binding.state == .asking {
                answer = try brokerAnswer(in: variables, to: binding)
            } else {
                let isHTTP = binding.protocolName == ServiceOffer.Kind.http.rawValue
                let given = isHTTP ? Self.members(of: variables, at: ["result", "body"]) : variables
                result = try accept(given, by: binding, at: active, isStrict: !isHTTP)
            }
        } catch let failure as StepFailure {
            try refuse(job, of: binding, at: active, failure)
            // Returned rather than thrown, so that the refusal stays in the log.
            return .rejected(Rejection(.invalidArgument, failure.message))
        }
        try emit(JobEnded(key: job.key, state: .completed, time: now))
        try closeTimer(of: active)
        if let answer {
            try seekProvider(at: active.key, after: try change(binding, to: .discovered, answer: answer))
        } else {
            try change(binding, to: .completed)
            try finish(active, with: result, service: binding.service)
        }
        return .done
    }

    /// Checks a provider's answer, and keeps it for the node's handler even if it is refused.
    private func accept(
        _ answer: VariableDocument,
        by binding: ServiceBindingRecord,
        at active: ActiveElement,
        isStrict: Bool
    ) throws -> VariableDocument {
        do {
            let result = try serviceData.result(of: answer, by: binding, at: active, isStrict: isStrict)
            if active.serviceNode?.failsOver(after: .invalidAnswer) == true {
                try dataTypes.checkTypes(ofResult: result, at: active)
            }
            try undoLog.note(try serviceData.outputs(in: answer, by: binding, at: active), for: active)
            return result
        } catch let failure as StepFailure {
            try undoLog.noteRefused(try serviceData.outputs(in: answer, by: binding, at: active), of: active)
            throw failure.isMisfit ? StepFailure.service("INVALID_OUTPUT", failure.message) : failure
        }
    }

    private func refuse(
        _ job: JobRecord,
        of binding: ServiceBindingRecord,
        at active: ActiveElement,
        _ failure: StepFailure
    ) throws {
        if binding.state == .bound, active.serviceNode?.failsOver(after: .invalidAnswer) == true {
            try endAsFailed(job, message: failure.message)
            return try giveUp(binding, as: .failed, note: failure.message, hasAnswered: true, at: active)
        }
        var refused = job
        (refused.state, refused.mark, refused.deadline) = (.failed, .failed, nil)
        (refused.retries, refused.updatedAt) = (max(job.retries, 1), now)
        (refused.errorMessage, refused.beginning) = (failure.message, nil)
        try emit(JobChanged(refused))
        try change(binding, to: binding.state, note: failure.message)
        try incidents.raise(failure, at: active.record, job: job)
    }

    private func endAsFailed(_ job: JobRecord, message: String) throws {
        var failed = job
        (failed.state, failed.mark, failed.retries, failed.deadline) = (.canceled, .failed, 0, nil)
        (failed.updatedAt, failed.endedAt) = (now, now)
        failed.errorMessage = String(message.prefix(10_000))
        try emit(JobChanged(failed))
    }

    /// Completes a service node with what its provider gave, which is nothing if it was skipped.
    func finish(_ active: ActiveElement, with result: VariableDocument, service: String) throws {
        try serviceData.keepApart(result, of: try serviceData.outputNames(at: active, service: service), at: active)
        try lifecycle.complete(active, result: result)
    }

    private func brokerAnswer(in variables: VariableDocument, to binding: ServiceBindingRecord) throws -> String {
        let json = variables.entries.first { $0.name == "services" }?.value
        var fault =
            "The variable 'services' must be a list, or an XML text of at most \(BrokerAnswer.byteLimit) bytes"
        if let json, json.count <= BrokerAnswer.byteLimit, let value = try? JSONParser.parse(json) {
            do {
                // Otherwise a worker could start any process, without the permission for it.
                let known = try serviceSelector.serviceRepository(of: binding.tenantID).processIDs
                let offers = try BrokerAnswer.offers(in: value, service: binding.service)
                guard let foreign = offers.first(where: { $0.kind == .process && !known.contains($0.target) }) else {
                    return String(decoding: json, as: UTF8.self)
                }
                fault = "No deployed service description has the process '\(foreign.target.prefix(200))' as a provider"
            } catch let error as ServiceFault {
                fault = error.description
            }
        }
        throw StepFailure.service(
            "BROKER_FAILED",
            "The answer of the broker '\(binding.broker ?? "")' is not valid. Correct the broker, then resolve the "
                + "incident. \(fault)"
        )
    }

    /// The members of an object inside a variable; none if there is no object.
    private static func members(of variables: VariableDocument, at path: [String]) -> VariableDocument {
        var value = variables.entries.first { $0.name == path[0] }.flatMap { try? JSONParser.parse($0.value) }
        for key in path.dropFirst() { value = value?.objectValue?[key] }
        let members = value?.objectValue?.members ?? []
        return VariableDocument(members.map { .init(name: $0.key, value: $0.value.serialized()) })
    }

    /// A process that a service node called has ended.
    ///
    /// - Returns: false if the caller is no service node.
    func serviceProcessEnded(_ child: ProcessInstanceRecord, at active: ActiveElement) throws -> Bool {
        guard active.serviceNode != nil, let binding = try state.serviceBinding(of: active.key) else { return false }
        guard active.record.waitsFor == child.key else { return true }
        guard binding.state == .bound else {
            try undoProvider(of: active, hasAnswered: false)
            try moveOn(at: active.key, after: binding)
            return true
        }
        guard active.record.incidentKey == nil else { return true }
        guard child.state == .completed else {
            try giveUp(binding, as: .failed, note: "Its process instance was terminated", at: active)
            return true
        }
        let variables = try self.variables.visibleVariables(chain: [child.key], instance: child.key, only: [])
        // A bundle keeps its results in `outputs`.
        let answer = VariableDocument(Self.members(of: variables, at: ["outputs"]).entries + variables.entries)
        try closeTimer(of: active)
        let result: VariableDocument
        do {
            result = try accept(answer, by: binding, at: active, isStrict: false)
        } catch let failure as StepFailure {
            if active.serviceNode?.failsOver(after: .invalidAnswer) == true {
                try giveUp(binding, as: .failed, note: failure.message, hasAnswered: true, at: active)
            } else {
                try change(binding, to: .failed, note: failure.message)
                try incidents.raise(failure, at: active.record, job: nil)
            }
            return true
        }
        try change(binding, to: .completed)
        try finish(active, with: result, service: binding.service)
        return true
    }

    // MARK: Failures

    /// Continues after a job of a provider or broker has failed for the last time.
    ///
    /// - Returns: false if the failure is handled like that of any job.
    func failService(_ job: JobRecord, message: String, at active: ActiveElement) throws -> Bool {
        guard let binding = try openBinding(of: active), !binding.isFixed else { return false }
        try endAsFailed(job, message: message)
        let note = message.isEmpty ? "Its job failed" : message
        guard binding.state == .asking else {
            try giveUp(binding, as: .failed, note: note, at: active)
            return true
        }
        let text =
            "The broker '\(binding.broker ?? "")' failed: \(note.prefix(1_000)). Repair it, then resolve the incident"
        try end(binding, as: .failed, note: note, at: active)
        try incidents.raise(.service("BROKER_FAILED", text), at: active.record, job: nil)
        return true
    }

    /// An error end event that nothing catches is the failure of a process that serves as a provider.
    ///
    /// - Returns: whether the event is in such a process.
    func failCallingService(of event: ActiveElement, code: String) throws -> Bool {
        guard let caller = try event.instance.record.parentElementInstanceKey.map({ try located($0) }),
            caller.record.state == .activated, let binding = try openBinding(of: caller)
        else { return false }
        try giveUp(binding, as: .failed, note: "Its process ended with the error '\(code.prefix(200))'", at: caller)
        return true
    }

    /// The deadline has passed, or the broker's time is up.
    func serviceTimerFired(at active: ActiveElement) throws {
        guard let node = active.serviceNode, let binding = try openBinding(of: active) else { return }
        guard binding.state == .bound else {
            let text =
                "The broker '\(binding.broker ?? "")' did not answer within \(node.brokerTimeout) ms. Start a worker "
                + "for the job type 'thalweg.broker:\(binding.broker ?? "")', then resolve the incident"
            try end(binding, as: .expired, note: "BROKER_UNREACHABLE: It did not answer in time", at: active)
            try incidents.raise(.service("BROKER_UNREACHABLE", text), at: active.record, job: nil)
            return
        }
        guard node.deadline != nil else { return }
        let failure = StepFailure.service("DEADLINE_EXPIRED", "'\(binding.provider ?? "")' missed the deadline")
        var advised = failure
        advised.message += ". Resolve the incident to begin the selection again"
        switch node.onExpire {
        case .escalation(let code):
            try change(binding, to: .bound, note: failure.message)
            if let caught = try errors.catchingEvent(.escalation, code: code, from: active, includingOrigin: true) {
                try triggers.trigger(caught.event, host: caught.host, variables: VariableDocument())
            }
        case .error(let code):
            try end(binding, as: .expired, note: failure.message, at: active)
            try throwOrRaise(code, advised, at: try located(active.key))
        case .incident:
            try end(binding, as: .expired, note: failure.message, at: active)
            try incidents.raise(advised, at: active.record, job: nil)
        case .rebind, .skip: try giveUp(binding, as: .expired, note: failure.message, at: active)
        }
    }

    /// Ends a binding with its job or process, its timer and its incident, and begins to undo what is done.
    ///
    /// - Parameter hasAnswered: whether the provider has just given an answer that is refused.
    @discardableResult
    private func end(
        _ binding: ServiceBindingRecord,
        as state: ServiceBindingState,
        note: String,
        successor: String? = nil,
        hasAnswered: Bool = false,
        at active: ActiveElement
    ) throws -> ServiceBindingRecord {
        let hasAnswered = try hasAnswered || hasRefusedAnswer(active)
        try closeTimer(of: active)
        try lifecycle.dropWork(of: active.record)
        let ended = try change(binding, to: state, note: note, successor: successor)
        if let child = try runningProvider(of: active) {
            enqueue(.terminate(child))
        } else {
            try undoProvider(of: active, hasAnswered: hasAnswered)
        }
        return ended
    }

    /// Ends a binding, and binds the next provider once the work of this one has ended and is undone.
    func giveUp(
        _ binding: ServiceBindingRecord,
        as state: ServiceBindingState,
        note: String,
        successor: String? = nil,
        hasAnswered: Bool = false,
        at active: ActiveElement
    ) throws {
        let ended = try end(binding, as: state, note: note, successor: successor, hasAnswered: hasAnswered, at: active)
        try moveOn(at: active.key, after: ended)
    }

    func runningProvider(of active: ActiveElement) throws -> Key? {
        try active.record.waitsFor.flatMap { try state.processInstance($0)?.state == .active ? $0 : nil }
    }

    // MARK: Operators

    /// Restarts the selection after an incident.
    ///
    /// - Returns: false if the element was not looking for a provider.
    func retryService(at active: ActiveElement) throws -> Bool {
        guard active.serviceNode != nil, let binding = try state.serviceBinding(of: active.key),
            [.unbound, .failed, .expired].contains(binding.state), try state.loop(active.key) == nil
        else { return false }
        try undoProvider(of: active, hasAnswered: try hasRefusedAnswer(active))
        try moveOn(at: active.key, after: nil)
        return true
    }

    /// Makes a service node call another provider.
    ///
    /// - Parameter provider: its name, or `DESCRIPTION/NAME`; nil for the next candidate.
    func rebindService(at elementInstance: Key, to provider: String?) throws {
        guard let record = try state.elementInstance(elementInstance), !record.state.isFinal else {
            throw Rejection(.notFound, "No active element instance with key \(elementInstance) exists")
        }
        let active = try located(record)
        try suspensions.checkIsRunning(active.instance)
        guard record.state == .activated, var search = try newSearch(at: active), !search.isBody, !search.node.isFixed,
            !search.isAssigned, let binding = try state.serviceBinding(of: record.key), binding.state != .asking
        else {
            throw Rejection(.invalidState, "The service node '\(record.elementID)' has not chosen among providers")
        }
        let selection: ServiceSelection
        do {
            try prepare(&search)
            selection = try self.selection(for: search)
        } catch let failure as StepFailure {
            throw Rejection(.invalidState, failure.message)
        }
        let offers = selection.eligible.map { selection.all.offers[$0] }
        let next = offers.first { offer in
            provider.map(offer.isNamed) ?? !binding.tried.contains(offer.id)
        }
        guard let next else {
            let wanted = provider.map { "'\($0.prefix(100))' is not a candidate" } ?? "No untried candidate is left"
            let names = offers.map(\.provider).quotedServiceNames
            throw Rejection(.invalidArgument, "\(wanted) for '\(record.elementID)'. The candidates are: \(names)")
        }
        let state = binding.state == .bound ? .replaced : binding.state
        try giveUp(binding, as: state, note: "An operator chose '\(next.provider)'", successor: next.id, at: active)
    }
}
