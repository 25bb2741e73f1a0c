package import Basics

/// What the runtimes of modules are given from outside the state, by type.
package struct ModuleEnvironment: Sendable {
    private var byType: [ObjectIdentifier: any Sendable] = [:]

    package init() {}

    package subscript<Value: Sendable>(type: Value.Type) -> Value? {
        get { byType[ObjectIdentifier(type)].flatMap { $0 as? Value } }
        set { byType[ObjectIdentifier(type)] = newValue.map { $0 as any Sendable } }
    }

    /// A value without which a runtime cannot work.
    package func required<Value: Sendable>(_ type: Value.Type) -> Value {
        guard let value = self[type] else { preconditionFailure("The module environment has no \(type).") }
        return value
    }
}

extension GroupMachine {
    /// Assembles a group's machine from the modules of a catalogue. Their runtimes work in the catalogue's order.
    package convenience init(group: GroupID, catalogue: Catalogue, environment: ModuleEnvironment) {
        var environment = environment
        for module in catalogue.modules { module.link(group, &environment) }
        let runtimes = catalogue.modules.compactMap { $0.runtime(group, environment) }
        self.init(group: group, catalogue: catalogue, runtimes: runtimes)
    }
}
