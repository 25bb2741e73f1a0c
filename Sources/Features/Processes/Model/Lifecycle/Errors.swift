import BPMNModel
import JSON

/// The events that propagate outwards until their code is caught.
enum ThrownKind {
    case error
    case escalation
}

/// Finds the event that catches an error or an escalation, and throws to it.
struct Errors: EnginePart, UsesCleanups, UsesServiceData, UsesTriggers, UsesUndo {
    let core: Core<Self>

    /// Looks for the event that catches an error or an escalation, from an element instance outwards, across calls.
    /// Nothing propagates out of a terminating element. An error that nothing catches cancels the nearest region.
    func catchingEvent(
        _ kind: ThrownKind,
        code: String,
        from origin: ActiveElement,
        includingOrigin: Bool = false
    ) throws -> (event: Int, host: ActiveElement)? {
        var current: ActiveElement? = origin
        var inner: ActiveElement?
        var cancellation: (event: Int, host: ActiveElement)?
        while let host = current {
            if let inner, !host.record.letsGoOn(inner.key) { return cancellation }
            // The handler that undoes a provider's work has an incident instead of ending its node.
            if inner?.element.isCompensationEvent == true, host.record.kind == .serviceTask { return cancellation }
            if kind == .error, cancellation == nil, inner != nil, let event = host.regionCancelEvent,
                host.instance.process.regions?.definitions[host.index]?.compensatesHazards == true
            {
                cancellation = (event, host)
            }
            if includingOrigin || inner != nil, let event = catchEvent(kind, code, at: host, from: inner) {
                return (event, host)
            }
            inner = host
            if let scope = host.record.scopeKey {
                current = try located(scope)
            } else if let caller = host.instance.record.parentElementInstanceKey {
                current = try located(caller)
            } else {
                current = nil
            }
        }
        return cancellation
    }

    /// Whether an error of a job would be caught.
    func isCaught(_ code: String, from origin: ActiveElement) throws -> Bool {
        try catchingEvent(.error, code: code, from: origin, includingOrigin: true) != nil
    }

    /// Continues at the event that catches an error.
    ///
    /// - Returns: whether there is one.
    func throwError(
        code: String,
        message: String = "",
        variables: VariableDocument,
        from origin: ActiveElement,
        includingOrigin: Bool
    ) throws -> Bool {
        guard let caught = try catchingEvent(.error, code: code, from: origin, includingOrigin: includingOrigin) else {
            return false
        }
        if origin.instance.record.parentInstanceKey != nil || origin.instance.process.isCompensable(0) {
            for key in try undo.ancestors(of: origin.key).prefix(while: { $0 != caught.host.key }) {
                try undo.unprotect(try located(key))
            }
        }
        var variables = variables
        if let name = caught.host.model.elements[caught.event].resultVariable {
            let error =
                ErrorDescription.passedOn(in: variables, code: code)?.serialized()
                ?? ErrorDescription.json(code: code, message: message, step: origin.element.id, details: variables)
            variables = VariableDocument([.init(name: name, value: error)])
        } else {
            variables = try serviceData.permitted(variables, from: origin, to: caught.host)
        }
        try triggers.trigger(caught.event, host: caught.host, variables: variables)
        try cleanups.endCleanups(around: origin, inside: caught.host.key)
        return true
    }

    /// The event sub-process or boundary event of `host` that catches the code. An exact match precedes a catch-all.
    ///
    /// - Parameter inner: the child that it propagates from. An event sub-process does not catch what it throws itself.
    private func catchEvent(
        _ kind: ThrownKind,
        _ code: String,
        at host: ActiveElement,
        from inner: ActiveElement?
    ) -> Int? {
        guard host.record.state == .activated else { return nil }
        var catchAll: Int?
        // An interrupting event sub-process has closed all others.
        var inside = host.record.interruptedBy == nil ? host.eventSubProcessStarts : []
        if let inner, inner.element.kind == .eventSubProcess {
            inside.removeAll { host.model.elements[$0].parent == inner.index }
        }
        for index in inside + host.element.boundaryEvents {
            for part in host.model.elements[index].eventParts {
                guard let caught = kind.code(caughtBy: part) else { continue }
                switch caught {
                case .none: if catchAll == nil { catchAll = index }
                case .literal(code): return index
                default: continue
                }
            }
        }
        return catchAll
    }
}

extension ThrownKind {
    /// The code that an event catches: `.some(nil)` for a catch-all, and nil if it catches nothing of this kind.
    fileprivate func code(caughtBy event: EventDefinition?) -> ModelExpression?? {
        switch (self, event) {
        case (.error, .error(let definition)): .some(definition.code)
        case (.escalation, .escalation(let definition)): .some(definition.code)
        default: nil
        }
    }
}

/// An error as one object, for events with `thalweg:result`.
enum ErrorDescription {
    static func json(code: String, message: String, step: String, details: VariableDocument) -> [UInt8] {
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("code", code)
        writer.member("message", message)
        writer.member("step", step)
        writer.member("details", raw: VariableConversion.object(details))
        writer.endObject()
        return writer.bytes
    }

    /// The description of a rethrown error: a variable `error` with the same code.
    static func passedOn(in variables: VariableDocument, code: String) -> JSONValue? {
        guard let entry = variables.entries.first(where: { $0.name == "error" }),
            let error = try? JSONParser.parse(entry.value), error.objectValue?["code"]?.stringValue == code
        else { return nil }
        return error
    }
}
