import BPMNModel
import Connectors
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import JSON
import ProcessEngine
import ProcessesFeature
import Runners
import StateMachine

/// A rename grants nothing, so whatever names only the old id stops working for the new one.
extension ProcessChange {
    /// A secret or a connection that only some processes may use.
    private struct Restricted {
        let view: View
        let name: String
        let processIDs: [String]
    }

    func lostPermissions(_ successors: [String: ProcessModel]) async throws -> [Objection] {
        let newFiles = Set(arriving.filter { processes.open($0.model.id) == nil }.map(\.fileName))
        let replaced = processes.versions.keys.sorted().compactMap(processes.open).filter { version in
            newFiles.contains(version.fileName) && arrival(version.id) == nil
                && !leaving.contains { $0.id == version.id }
        }
        guard !leaving.isEmpty || !replaced.isEmpty else { return [] }
        let all = call.access == nil ? [] : try await call.identityRegistry().authorizations
        let grants = all.filter { $0.resourceType == Permission.readInstance.resourceType }
        let restricted = try await restricted(.secret) + restricted(.connection)
        var objections: [Objection] = []
        for old in leaving + replaced {
            let users = restricted.filter { $0.processIDs.contains(old.id) }
            guard !users.isEmpty || grants.contains(where: { $0.resourceID == old.id }) else { continue }
            var found = successors[old.id]?.id
            if found == nil { found = try await newID(of: old, isLeaving: leaving.contains { $0.id == old.id }) }
            guard let new = found else { continue }
            let start = "The process '\(old.id)' is renamed to '\(new)', but "
            if let owners = owners(among: grants, on: old.id, butNot: new) {
                let message =
                    start + "the permissions of \(owners) name only the old id. Grant them on the new one first"
                objections.append(Objection(kind: .lostPermissions, message: message))
            }
            for user in users where !user.processIDs.contains(new) {
                let isVisible =
                    call.access.map { $0.allows(.updateSystem) || $0.allows(.listConnection, on: user.name) } ?? true
                let subject = isVisible ? "the \(user.view.name) '\(user.name)'" : "a \(user.view.name)"
                var objection = Objection(
                    kind: .lostPermissions,
                    message: start + "\(subject) allows only the old id. Add the new one to its processes first"
                )
                if isVisible, user.view.name == View.connection.name { objection.connection = (user.name, new) }
                objections.append(objection)
            }
        }
        return objections
    }

    /// Who has a permission on one process that they lack on the other; nil if nobody has.
    private func owners(among grants: [AuthorizationRecord], on old: String, butNot new: String) -> String? {
        let byOwner = Dictionary(grouping: grants, by: \.owner)
        let owners = byOwner.filter { _, own in
            let kept = own.filter { [new, Access.everything].contains($0.resourceID) }.flatMap(\.permissionNames)
            return !own.filter { $0.resourceID == old }.flatMap(\.permissionNames).allSatisfy(kept.contains)
        }
        guard !owners.isEmpty else { return nil }
        guard call.access?.allows(Permission("AUTHORIZATION", "READ")) ?? true else {
            return "some users, groups or roles"
        }
        let names = owners.keys.map(\.description).sorted()
        return names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
    }

    private func restricted(_ view: View) async throws -> [Restricted] {
        var found: [Restricted] = []
        try await call.seeingAll.forEachRow(of: view, view.equals("tenantId", .text(processes.tenantID))) { row in
            let ids = try JSONParser.parse(row.text("processes", of: view)).arrayValue?.compactMap(\.stringValue) ?? []
            found.append(Restricted(view: view, name: row.text("name", of: view), processIDs: ids))
        }
        return found
    }

    /// The younger process that has most of the same steps. While the old one stays, it must also be in the same file,
    /// since a copy of a model is no rename.
    private func newID(of old: DeployedVersion, isLeaving: Bool) async throws -> String? {
        guard let steps = try await processes.model(of: old)?.stepIDs, let first = processes.versions[old.id]?.first
        else { return nil }
        var candidates = arriving.filter {
            processes.open($0.model.id) == nil && (isLeaving || $0.fileName == old.fileName)
        }.map(\.model)
        for (id, versions) in processes.versions.sorted(by: { $0.key < $1.key })
        where isLeaving && versions[0].key > first.key {
            guard let latest = processes.open(id), !leaving.contains(where: { $0.id == id }) else { continue }
            candidates += try await processes.model(of: latest).map { [$0] } ?? []
        }
        let shares = candidates.map {
            (id: $0.id, shared: $0.stepIDs.intersection(steps).count, count: $0.stepIDs.count)
        }
        return shares.filter { 2 * $0.shared > max(steps.count, $0.count) }.max { $0.shared < $1.shared }?.id
    }
}

extension ProcessModel {
    /// Modelers give the same ids to the start and end events of all models.
    fileprivate var stepIDs: Set<String> {
        Set(elements.filter { ![.process, .startEvent, .endEvent].contains($0.kind) }.map(\.id))
    }
}
