import BPMNModel
import Records

/// How the compensation handler of a looping activity relates to the iterations. A compensation event of a plain model
/// runs it once for the whole loop, and an abort has a record for each iteration. Both must undo each iteration once.
extension CompiledProcess {
    /// What a handler loops over, if it has one item for each iteration of its activity.
    enum RepeatedList {
        case input
        case output(element: ModelExpression)
    }

    /// The activity's input or output collection, if its handler loops over that.
    func listRepeated(byHandlerOf activity: Int) -> RepeatedList? {
        guard let loop = model.elements[activity].loop, let own = handler(of: activity)?.loop else { return nil }
        func source(_ expression: ModelExpression) -> String {
            switch expression {
            case .literal(let text), .feel(let text): text.filter { !$0.isWhitespace }
            }
        }
        switch (own.repetition, loop.repetition) {
        case (.collection(let list), .collection(let other)) where source(list) == source(other): return .input
        case (.cardinality(let count), .cardinality(let other)) where source(count) == source(other): return .input
        case (.collection(let list), _):
            return loop.output.flatMap { $0.collection == source(list) ? .output(element: $0.element) : nil }
        default: return nil
        }
    }

    /// Whether the handler of a loop is written to undo all iterations in one run, as the model's own events run it.
    func undoesWholeLoop(_ activity: Int) -> Bool {
        guard model.elements[activity].loop != nil, hasCompensationEvent(activity), !model.isBundle,
            !isAdaptive(activity), listRepeated(byHandlerOf: activity) == nil
        else { return false }
        return model.elements.contains { element in
            element.kind.traits.role == .throwing
                && ([element.event] + element.furtherEvents).contains { event in
                    if case .compensation? = event { return true }
                    return event == .cancel && element.parent.flatMap { regions?.definitions[$0] } == nil
                }
        }
    }

    private func handler(of activity: Int) -> Element? {
        for event in model.elements[activity].boundaryEvents {
            guard case .compensation(let definition) = model.elements[event].event else { continue }
            return definition.handlerID.flatMap(model.index).map { model.elements[$0] }
        }
        return nil
    }
}

/// The one iteration that a looping handler is to undo.
struct UndoneIteration {
    let loopCounter: Int32
    /// Gives its item in the handler's scope; nil if only the position is known.
    let item: ModelExpression?
}

extension UndoLog {
    /// Nil unless this is the loop of a handler that repeats its activity's list, and was started for one iteration.
    func iteration(undoneBy body: ActiveElement) throws -> UndoneIteration? {
        let process = body.instance.process
        guard body.model.elements[body.index].isForCompensation,
            let event = try body.record.scopeKey.flatMap({ try state.elementInstance($0) }),
            event.kind == .boundaryEvent, try hasCurrentRules(body.instance),
            let activity = body.model.elements[try process.place(of: event.elementID)].attachedTo,
            let list = process.listRepeated(byHandlerOf: activity), !body.model.isBundle
        else { return nil }
        let chain = try scopeChain(event)
        let found = try variables.visibleVariables(chain: chain, instance: body.instance.key, only: ["loopCounter"])
        guard let counter = found.entries.first.flatMap({ Int32(String(decoding: $0.value, as: UTF8.self)) }),
            counter > 0
        else { return nil }
        if case .output(let element) = list { return UndoneIteration(loopCounter: counter, item: element) }
        let item = body.model.elements[activity].loop?.inputElement
        return UndoneIteration(loopCounter: counter, item: item.map { .feel("`\($0)`") })
    }
}
