import BPMNModel
import Basics
import Records

/// A token whose step is postponed. Its element and flow are places in the model of its scope's instance.
struct PostponedToken {
    let element: Int
    let flow: Int32?
    let scope: Key
}

/// What still succeeds in a tree that waits for a group which is down.
extension MessageWaits {
    /// Why a change of an instance has to be refused for now; nil if its tree does not wait.
    func obstacle(toChanging instance: InstanceContext) throws -> String? {
        try openLookup(ofTree: instance.record.rootInstanceKey).map { lookup in
            "Process instance \(instance.key) is between two steps: it waits for group \(lookup.group), which "
                + "buffers message '\(lookup.messageName)'. Try again when that group has answered"
        }
    }

    // MARK: Messages

    /// Whether a subscription has to wait before it takes a message. In an outage it takes one that can neither
    /// overtake a buffered message nor end a subscription that may get one, so that correlations still succeed.
    ///
    /// - Parameter message: the key that it was published under.
    func postpones(message: Key, for subscription: SubscriptionRecord) throws -> Bool {
        guard order != nil else { return false }
        let root = try root(of: subscription.processInstanceKey)
        guard try isBusy(root) else { return false }
        guard try openLookup(ofTree: root)?.isLate(at: now, environment.limits) == true,
            let host = try state.elementInstance(subscription.elementInstanceKey), try !expectsMessage(subscription)
        else { return true }
        if subscription.isInterrupting {
            let others = try state.subscriptions(elementInstance: host.key).filter { $0.key != subscription.key }
            // A receive task's own message also ends its boundary events.
            let endsNoOther = host.elementID.hasSameBytes(as: subscription.elementID) && host.kind != .receiveTask
            if try others.contains(where: expectsMessage) { return true }
            if try !endsNoOther && !mayInterrupt(host, ending: others, inTree: root) { return true }
        }
        return try messages.keptMessages(for: subscription).messages.first.map { $0.firstKey != message } ?? false
    }

    /// Whether another group has a buffered message for a subscription, or has yet to say.
    private func expectsMessage(_ subscription: SubscriptionRecord) throws -> Bool {
        try state.lookup(ofSubscription: subscription.key).map { $0.state == .open || $0.oldestMessageKey != nil }
            ?? false
    }

    /// Whether an element instance ends in one step, and nothing that is postponed could have ended it before. What is
    /// inside a scope or a call would go on until the tree's steps do.
    private func mayInterrupt(_ host: ElementInstanceRecord, ending others: [SubscriptionRecord], inTree root: Key)
        throws -> Bool
    {
        let chain = try scopeChain(host)
        guard !host.kind.traits.hasChildren, host.activeChildren == 0, try !lifecycle.isEnding(chain),
            try host.waitsFor.flatMap({ try state.processInstance($0) }) == nil
        else { return false }
        let steps = try state.postponedInput(ofTree: root, areEvents: false).flatMap(\.steps)
        for case .resume(MessageEvent.number, let key) in steps {
            guard let other = others.first(where: { $0.key == key }), try state.lookup(ofSubscription: key) == nil
            else { continue }
            let slot = Slot(of: other.correlationKey, tenantID: other.tenantID)
            if try slots.elsewhere(slot) != nil || !messages.keptMessages(for: other).messages.isEmpty { return false }
        }
        let events = try state.postponedInput(ofTree: root, areEvents: true).compactMap(\.event)
        return try !steps.contains { $0.mayEnd(chain) }
            && !events.contains { try self.host(of: $0).map(chain.contains) ?? false }
    }

    private func host(of event: PostponedEvent) throws -> Key? {
        switch event {
        case .trigger(_, let host, _, _): host
        case .message(let message, _): try state.subscription(message.subscriptionKey)?.elementInstanceKey
        }
    }

    // MARK: Migrations

    /// The postponed tokens in the active scopes of an instance.
    func tokens(of instance: InstanceContext, in elements: ActiveElements) throws -> [PostponedToken] {
        guard try areEnabled() else { return [] }
        let inputs = try state.postponedInput(ofTree: instance.record.rootInstanceKey, areEvents: false)
        return inputs.flatMap(\.steps).compactMap(\.token).filter { elements[$0.scope] != nil }
    }

    /// Gives the postponed tokens and triggers of an instance their places in its new model. Triggers that have none
    /// are dropped.
    func migrate(_ instance: InstanceContext, by plan: MigrationPlan) throws {
        guard order != nil else { return }
        func isInside(_ key: Key) throws -> Bool { try state.elementInstance(key)?.processInstanceKey == instance.key }
        let root = instance.record.rootInstanceKey
        for var input in try state.postponedInput(ofTree: root, areEvents: false) {
            let steps = try input.steps.map { step -> Step in
                guard let token = step.token, try isInside(token.scope), let element = plan.counterpart(of: token)
                else { return step }
                let flow = token.flow.flatMap { plan.counterpart(ofFlow: Int($0)) }.map { Int32($0) }
                return .enter(element: Int32(element), flow: flow, scope: token.scope)
            }
            guard steps != input.steps else { continue }
            input.steps = steps
            try emit(PostponedInputTaken(input.key))
            try emit(InputPostponed(input))
        }
        for var input in try state.postponedInput(ofTree: root, areEvents: true) {
            guard case .trigger(let elementID, let host, let variables, let part)? = input.event, try isInside(host)
            else { continue }
            try emit(PostponedInputTaken(input.key))
            guard let element = plan.counterpart(of: elementID) else { continue }
            input.event = .trigger(elementID: element.id, host: host, variables: variables, part: part)
            try emit(InputPostponed(input))
        }
    }
}

extension MigrationPlan {
    /// The element that a token enters in the target. A scope's none start event needs no mapping.
    func counterpart(of token: PostponedToken) -> Int? {
        if let mapped = elements[token.element] { return mapped }
        guard let scope = source.model.elements[token.element].parent,
            source.model.noneStartEvent(of: scope) == token.element
        else { return nil }
        return elements[scope].flatMap(target.model.noneStartEvent(of:))
    }

    /// Checks that a token can go on in the target, as if it had entered its element.
    func check(_ token: PostponedToken, _ faults: inout MigrationFaults) {
        let element = source.model.elements[token.element]
        guard let place = counterpart(of: token) else {
            return faults.add(
                "The instance waits for the group of a message before it enters '\(element.id)', which has no "
                    + "mapping. Map it too, or try again when that group has answered"
            )
        }
        guard elements[token.element] != nil else { return }
        let joins = target.joiningGateways[target.model.elements[place].parent ?? 0] ?? []
        if let flow = token.flow, joins.contains(place) { return check(gateway: token.element, [flow], &faults) }
        check(token.element, as: element.loop == nil ? element.kind : .multiInstanceBody, &faults)
    }
}

extension Step {
    fileprivate var token: PostponedToken? {
        guard case .enter(let element, let flow, let scope) = self else { return nil }
        return PostponedToken(element: Int(element), flow: flow, scope: scope)
    }

    /// Whether it may end one of these element instances, other than by a message.
    fileprivate func mayEnd(_ keys: [Key]) -> Bool {
        switch self {
        case .complete(let key), .terminate(let key): keys.contains(key)
        case .resume(let event, _): event != MessageEvent.number && event != LoopBehavior.number
        case .enter, .activate, .terminateChildren, .terminateFurther, .childEnded, .calledInstanceEnded: false
        }
    }
}
