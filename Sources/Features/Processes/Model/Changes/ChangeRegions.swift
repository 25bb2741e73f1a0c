import BPMNModel
import ChangeRules
import Records

/// An open transaction must keep its members and its isolation.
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
