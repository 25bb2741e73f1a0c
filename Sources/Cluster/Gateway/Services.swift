/// What a node and its features offer, by type. A service is found under the type that it was registered as, which is
/// usually a protocol: `services[(any BlobGateway).self]`.
package struct Services: Sendable {
    private var byType: [ObjectIdentifier: any Sendable] = [:]

    package init() {}

    package subscript<Service: Sendable>(type: Service.Type) -> Service? {
        get { byType[ObjectIdentifier(type)].flatMap { $0 as? Service } }
        set { byType[ObjectIdentifier(type)] = newValue.map { $0 as any Sendable } }
    }

    package mutating func add(_ others: Services) { byType.merge(others.byType) { $1 } }

    /// A service that every node has.
    package func required<Service: Sendable>(_ type: Service.Type) -> Service {
        guard let service = self[type] else { preconditionFailure("No \(type) is registered.") }
        return service
    }
}
