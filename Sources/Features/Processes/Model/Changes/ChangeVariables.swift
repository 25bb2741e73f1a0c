import BPMNModel
import ChangeRules
import JSON
import Records

extension ChangeChecks {
    /// The variables of an instance must fit the target.
    func checkVariables(_ change: inout CheckedChange) throws {
        try checkHoistedVariables(&change)
        guard !change.target.typedVariables.isEmpty else { return }
        for record in change.kept where record.kind.isFlowScope {
            guard let place = change.counterpart(of: record) else { continue }
            let known = change.instance.element(try change.source.place(of: record.elementID)).dataObjects
            for object in change.target.model.elements[place].dataObjects {
                let name = object.variable
                if let old = known.first(where: { $0.variable.hasSameBytes(as: name) }), old.typeText != object.typeText
                {
                    let message = "'\(name)' is declared as \(old.typeText), but as \(object.typeText) in the new model"
                    change.violations.add(.variableType, name, message)
                }
                guard let stored = try state.variable(name, scope: record.key, processInstance: change.instance.key)
                else { continue }
                do {
                    try dataTypes.check(
                        name,
                        stored.value,
                        against: [object],
                        in: change.target,
                        change.instance.record
                    )
                } catch let failure as StepFailure {
                    change.violations.add(.variableType, name, failure.message)
                }
            }
        }
    }

    /// The variables of a sub-process that is removed move to the scope around it.
    private func checkHoistedVariables(_ change: inout CheckedChange) throws {
        let instance = change.instance.key
        var hoisted: [Key: [TextID: [UInt8]]] = [:]
        // Where regions would restore old values, or write results that wait for a lock.
        let pending = try change.dissolved.isEmpty ? [] : change.anchors.keys.flatMap(state.regionVariables(of:))
        for scope in change.dissolved {
            guard let anchor = change.anchors[scope.key] else { continue }
            let locals = try state.variables(scope: scope.key, processInstance: instance)
            // A region inside would lose its lock on a variable that moves, and one outside would see it appear.
            let names = locals.map(\.name)
            let added = try names.filter { try state.variable($0, scope: anchor, processInstance: instance) == nil }
            if let lock = try regions.lock(on: names, in: scope) ?? regions.lock(on: added, in: located(anchor).record)
            {
                let message = "'\(scope.elementID)' cannot be removed now. \(lock). Try again when that has ended"
                change.violations.add(.scope, scope.elementID, message)
            } else if let name = pending.filter({ $0.scopeKey == scope.key }).map(\.name).min() {
                let message = "'\(scope.elementID)' cannot be removed while an open region affects '\(name)'"
                change.violations.add(.scope, scope.elementID, message + ". Try again when that has ended")
            }
            for variable in locals {
                let other =
                    try hoisted[anchor, default: [:]].updateValue(variable.value, forKey: TextID(variable.name))
                    ?? state.variable(variable.name, scope: anchor, processInstance: instance)?.value
                guard let other, !CanonicalJSON.areEqual(other, variable.value) else { continue }
                change.violations.add(
                    .scope,
                    scope.elementID,
                    "'\(scope.elementID)' cannot be removed: its variable '\(variable.name.prefix(200))' has another "
                        + "value outside"
                )
            }
        }
    }
}

extension DataObject {
    /// Without its version: another version will do if the value fits it.
    fileprivate var typeText: String { (isList ? "a list of " : "") + type.prefix { $0 != "@" } }
}
