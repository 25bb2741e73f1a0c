/// How a receive task or an event-based gateway without incoming flows starts process instances (BPMN 2.0.2, clauses
/// 10.3.3 and 10.6.6).
package enum Instantiation: Hashable, Sendable {
    /// Each of its events starts an instance, which does not wait for the others.
    case anyEvent
    /// The first of its events starts an instance, which waits for all the others.
    case allEvents
}

extension ProcessModel {
    /// The elements that can start instances, in file order: start events, instantiating receive tasks, and the
    /// elements after instantiating event-based gateways.
    package var instantiatingElements: [Int] {
        elements[0].children.filter { index in
            switch elements[index].kind {
            case .startEvent: true
            case .receiveTask where elements[index].instantiation != nil: true
            case .receiveTask, .intermediateCatchEvent: instantiatingGateway(before: index) != nil
            default: false
            }
        }
    }

    /// The instantiating gateway that precedes this element.
    package func instantiatingGateway(before index: Int) -> Int? {
        guard let flow = elements[index].incoming.first else { return nil }
        let source = flows[flow].source
        let gateway = elements[source]
        return gateway.kind == .eventBasedGateway && gateway.instantiation != nil ? source : nil
    }
}
