import BPMNModel
import ChangeRules
import JSON
import JSONSchema
import Records

extension ChangeChecks {
    /// The variables of an instance must fit the target.
    func checkVariables(_ change: inout CheckedChange) throws {
        try checkHoistedVariables(&change)
        guard !change.target.typedVariables.isEmpty else { return }
        let owner = dataTypes.takesLatestTypes(in: change.target) ? nil : change.instance.record
        for record in change.kept where record.kind.isFlowScope {
            guard let place = change.counterpart(of: record) else { continue }
            let known = change.instance.element(try change.source.place(of: record.elementID)).dataObjects
            for object in change.target.model.elements[place].dataObjects {
                let name = object.variable
                // It is checked when it is set.
                if record.kind == .process, change.options.provided.contains(name) { continue }
                if let old = known.first(where: { $0.variable.hasSameBytes(as: name) }), old.typeText != object.typeText
                {
                    let message = "'\(name)' is declared as \(old.typeText), but as \(object.typeText) in the new model"
                    change.violations.add(.variableType, name, message)
                }
                guard let stored = try state.variable(name, scope: record.key, processInstance: change.instance.key)
                else { continue }
                do {
                    try dataTypes.check(name, stored.value, against: [object], in: change.target, owner)
                } catch let failure as StepFailure {
                    if owner == nil, try isCompletedLater(stored.value, as: object, in: change) { continue }
                    change.violations.add(.variableType, name, failure.message)
                }
            }
        }
    }

    /// Whether a value only lacks properties that its type has come to require, and a user task is still to fill it in.
    /// The type's older version may not allow setting them before the migration.
    private func isCompletedLater(_ value: [UInt8], as object: DataObject, in change: CheckedChange) throws -> Bool {
        let (instance, target) = (change.instance, change.target)
        let latest = try dataTypes.versions(of: object.type, in: target, nil).taken
        guard try dataTypes.versions(of: object.type, in: instance.process, instance.record).refused != nil,
            let found = try dataTypes.misfit(of: value, asList: object.isList, among: latest[...]),
            found.validation.violations.allSatisfy({ $0.rule == "required" })
        else { return false }
        let active = change.kept.compactMap { change.counterpart(of: $0) }
        return try target.model.elements(aheadOf: active).sorted().contains { place in
            let task = target.model.elements[place]
            guard task.kind == .userTask else { return false }
            var form: FileVersionRecord?
            if let linked = task.form, case .literal(let id) = linked.link.id {
                form = try state.newestFile(linked.kind, id, tenantID: instance.record.tenantID) { $0.deletedAt == nil }
            }
            return try dataTypes.variables(filledBy: task, with: form).contains(object.variable)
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
