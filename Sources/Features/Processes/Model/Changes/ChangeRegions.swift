import BPMNModel
import ChangeRules
import Records

/// An open transaction must keep its members, its isolation and its compensation handlers.
extension CheckedChange {
    mutating func refuseOpenRegion(_ id: String) {
        violations.add(.regionOpen, id, "Region '\(id)' is open. It must commit or abort before it can be removed")
    }

    /// Compares an active element with its counterpart.
    ///
    /// - Returns: whether they agree as regions, or neither is one.
    mutating func checkRegion(_ old: Element, _ new: Element) -> Bool {
        func isolation(of element: Element) -> [String?] {
            element[extension: "region"].map { [$0["isolation"], $0["locking"], $0["readers"]] } ?? []
        }
        if old.isTransaction, !new.isTransaction {
            refuseOpenRegion(old.id)
        } else if new.isTransaction, !old.isTransaction {
            violations.add(.regionRetroactive, old.id, "'\(old.id)' has started, and cannot become a region any more")
        } else if isolation(of: old) != isolation(of: new) {
            violations.add(.regionIsolation, old.id, "Region '\(old.id)' is open, and must keep its isolation")
        } else {
            return true
        }
        return false
    }

    /// Completed activities must neither leave nor join an open region.
    mutating func checkRegionMembers(_ compliance: Compliance) {
        let (old, new) = (source.model, target.model)
        let open = old.elements.indices.filter {
            old.elements[$0].isTransaction && compliance.progress(of: $0) == .active
        }
        for region in open {
            guard let counterpart = pair.elements[region], new.elements[counterpart].isTransaction else { continue }
            for index in old.elements.indices where compliance.progress(of: index) == .completed {
                guard old.elements[index].kind.traits.role == .activity, let place = pair.elements[index] else {
                    continue
                }
                let isMember = old.scopes(around: index).contains(region)
                guard isMember != new.scopes(around: place).contains(counterpart) else { continue }
                let (id, verb) = (old.elements[index].id, isMember ? "leave" : "join")
                violations.add(
                    .regionBoundary,
                    id,
                    "'\(id)' has completed, and cannot \(verb) the open region '\(old.elements[region].id)'"
                )
            }
        }
    }
}

extension ChangeChecks {
    /// Finds completed activities that lose their compensation handler, or gain one.
    func checkCompensations(_ change: inout CheckedChange, past: [ElementInstanceRecord]) throws {
        let (source, target) = (change.source, change.target)
        var scopes: [(key: Key, isInRegion: Bool)] = []
        for record in source.isUndoable(0) ? change.kept + change.dissolved : [] {
            let isInRegion = try ([record] + change.elements.scopes(around: record)).contains {
                source.model.elements[try source.place(of: $0.elementID)].isTransaction
            }
            scopes.append((record.key, isInRegion))
        }
        while let (scope, isInRegion) = scopes.popLast() {
            for record in try state.compensations(scope: scope) {
                scopes.append((record.elementInstanceKey, isInRegion))
                let id = record.elementID
                let place = source.model.index(of: id).flatMap { change.pair.elements[$0] }
                let isLost =
                    record.calledInstanceKey == nil
                    ? record.hasHandler && !(place.map(target.hasHandler) ?? false)
                    : place.map { target.model.elements[$0].kind }
                        != source.model.index(of: id).map { source.model.elements[$0].kind }
                guard isLost else { continue }
                let message = "'\(id)' has completed, and the new model has no handler to compensate it"
                if isInRegion {
                    change.violations.add(.regionCompensation, id, message)
                } else {
                    change.warnings.add(.compensation, id, message)
                }
            }
        }
        for record in target.isCompensable(0) ? past : [] where record.state == .completed {
            guard let index = source.model.index(of: record.elementID), let place = change.pair.elements[index],
                target.hasHandler(place), !source.hasHandler(index)
            else { continue }
            let id = target.model.elements[place].id
            guard let scope = record.scopeKey, change.anchors[scope] == scope,
                change.elements[scope]?.kind.isFlowScope == true, !record.kind.traits.hasChildren
            else {
                change.warnings.add(.compensation, id, "'\(id)' has completed, and its new handler will not undo that")
                continue
            }
            if change.compensable.contains(where: { $0.elementID == id }) {
                let message =
                    "'\(id)' has completed several times, and its new handler will see only the current variables"
                change.warnings.add(.compensation, id, message)
            }
            // Its own key puts it among the others in the order in which they ran.
            change.compensable.append(
                CompensationRecord(
                    key: record.key,
                    scopeKey: scope,
                    elementInstanceKey: record.key,
                    elementID: id,
                    hasHandler: true
                )
            )
        }
    }
}
