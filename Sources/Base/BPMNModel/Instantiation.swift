/// How a receive task or an event-based gateway to which no flow leads begins process instances (BPMN 2.0.2, clauses
/// 10.3.3 and 10.6.6).
package enum Instantiation: Hashable, Sendable {
    /// Each of its events begins an instance, which waits for no other one.
    case anyEvent
    /// The first of its events begins an instance, which waits for all others.
    case allEvents
}

extension ProcessModel {
    /// What begins instances when something happens, in file order: start events, receive tasks that instantiate, and
    /// what is behind event-based gateways that do.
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

    /// The gateway that begins instances by the event at this place.
    package func instantiatingGateway(before index: Int) -> Int? {
        guard let flow = elements[index].incoming.first else { return nil }
        let source = flows[flow].source
        let gateway = elements[source]
        return gateway.kind == .eventBasedGateway && gateway.instantiation != nil ? source : nil
    }
}
