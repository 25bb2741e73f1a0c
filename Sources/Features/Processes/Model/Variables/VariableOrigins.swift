import BPMNModel
import Basics
import FEEL
import InstanceRecords
import Records
package import StateMachine

extension Transaction {
    /// Callers further up than this are not followed, so that deep recursion stays cheap.
    private static let originDepth = 8

    /// The variables that input mappings have made a variable from, also through enclosing scopes and call activities.
    /// To be asked while the variable is being written.
    ///
    /// - Returns: their names, sorted; nil for a variable that no mapping has made.
    package func origins(ofVariable name: String, scope: Key, instance: Key) throws -> [String]? {
        let engine = try runtime(Engine.self)
        var names: Set = [name]
        let isMapped = engine.mappingElement?.key == scope
        if isMapped, let element = engine.mappingElement {
            element.process.addOrigins(of: &names, seenFrom: element.index)
        } else if scope != instance {
            return nil
        }
        var row = try state.processInstance(instance)
        for _ in 0..<Self.originDepth {
            guard let call = try row?.parentElementInstanceKey.flatMap({ try state.elementInstance($0) }),
                let caller = try state.processInstance(call.processInstanceKey)
            else { break }
            let process = try engine.definitions.process(
                caller.definitionKey,
                state: state,
                environment: engine.environment
            )
            if let index = try? process.place(of: call.elementID) { process.addOrigins(of: &names, seenFrom: index) }
            row = caller
        }
        names.remove(name)
        return isMapped || !names.isEmpty ? names.sorted() : nil
    }
}

extension CompiledProcess {
    /// From the last mapping to the first and from the inside out, since a source sees the targets before it.
    fileprivate func addOrigins(of names: inout Set<String>, seenFrom index: Int) {
        for place in [index] + model.scopes(around: index) {
            for mapping in model.elements[place].inputMappings.reversed() where names.contains(mapping.target[0]) {
                guard case .feel(let source)? = mapping.source else { continue }
                names.formUnion((try? expression(source))?.variableNames ?? [])
            }
        }
    }
}
